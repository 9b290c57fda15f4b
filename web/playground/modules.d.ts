/** The build provides this: the contents of `sim/scenarios`, in the order of their names. */
declare module '#embedded/scenarios' {
  export const scenarios: readonly { readonly name: string; readonly question: string }[];
}
