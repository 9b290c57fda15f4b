// Node.js writes its warnings past the test runner. As logs, they appear under the test that caused
// them, such as one that uses a deprecated option on purpose.
process.removeAllListeners('warning');
process.on('warning', ({ name, message }) => console.warn(`${name}: ${message}`));
