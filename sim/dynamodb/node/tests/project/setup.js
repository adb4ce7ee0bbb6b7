module.exports = () => require("./app.js").create("items");
