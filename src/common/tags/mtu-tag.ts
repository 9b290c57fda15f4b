/** A member that gets a node's small datagrams, but not its large ones. */
export type SizeLoss = {
  readonly peer: string;
  /** The size of the UDP payload that gets lost. */
  readonly lostBytes: number;
  /** A value of `packetBudgetBytes` that helps; 0 if none does. */
  readonly budgetBytes: number;
};

export const mtuTag = ({ peer, lostBytes, budgetBytes }: SizeLoss): string =>
  `${peer} ${lostBytes} ${budgetBytes}`;

export function readMtuTag(text = ''): SizeLoss | null {
  const [, peer, lost, budget] = /^([\x21-\x7e]+) (\d+) (\d+)/.exec(text) ?? [];
  return peer === undefined ? null : { peer, lostBytes: Number(lost), budgetBytes: Number(budget) };
}
