/**
 * Every part of the election that has state also has `snapshot()` and `restore()`, with which the
 * model checker goes back to an earlier state.
 *
 * A snapshot is one level deep: it has the fields that decide what the part does next, and refers
 * to its maps, sets and other parts, which the caller saves in turn. It leaves out settings, and
 * what is only reported to people. test/sim/snapshot-fields.test.ts lists each such field.
 */
export type Snapshot<Part extends { snapshot(): object }> = ReturnType<Part['snapshot']>;
