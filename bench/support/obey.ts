export type AnyOrders = Readonly<Record<string, (...args: never[]) => unknown>>;

export interface Order {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

export interface Answer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

/** Lets the `NodeProcess` that has started this program call these functions. */
export function obey(orders: AnyOrders): void {
  async function answer({ id, name, args }: Order): Promise<Answer> {
    try {
      return { id, value: await Reflect.apply(orders[name]!, orders, args) };
    } catch (error) {
      return { id, error: String(error) };
    }
  }
  process.on('message', (order: Order) => void answer(order).then((it) => process.send!(it)));
  // An exit, unlike a kill, writes the profile of `--cpu-prof`.
  process.on('disconnect', () => process.exit());
}
