/** The contents of `sim/scenarios`, in the order of their names. Only the playground has any. */
export const scenarios = JSON.parse(document.getElementById('scenarios')!.textContent) as readonly {
  readonly name: string;
  readonly question: string;
}[];
