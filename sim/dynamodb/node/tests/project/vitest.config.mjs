export default { test: { globals: true, globalSetup: "./setup.js" } };
