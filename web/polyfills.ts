// The page runs code that is written for Node.js 26, also in browsers that lack these methods.

for (const { prototype } of [Map, WeakMap]) {
  prototype.getOrInsertComputed ??= function (
    this: WeakMap<WeakKey, unknown>,
    key: WeakKey,
    compute: (key: WeakKey) => unknown,
  ): unknown {
    if (!this.has(key)) this.set(key, compute(key));
    return this.get(key);
  };
  prototype.getOrInsert ??= function (
    this: WeakMap<WeakKey, unknown>,
    key: WeakKey,
    value: unknown,
  ): unknown {
    return this.getOrInsertComputed(key, () => value);
  };
}

if (typeof Error.isError !== 'function')
  Error.isError = (value): value is Error => value instanceof Error;

// The build lowers `using` to code that falls back on this symbol.
(Symbol as { dispose?: symbol }).dispose ??= Symbol.for('Symbol.dispose');
