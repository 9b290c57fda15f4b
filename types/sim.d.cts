// The types for CommonJS. With `module: node16` or `node18`, TypeScript assumes that require() loads no ES module, and calls this an error.
// @ts-ignore
export * from '../dist/sim/index.js';
