module.exports = { globalSetup: "./setup.js" };
