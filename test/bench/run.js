/** `npm run bench -- NAME ...`: one of the measurements of this folder. */
const { readdirSync } = require("node:fs");

const names = readdirSync(__dirname)
  .filter((file) => file.endsWith(".js") && file !== "run.js")
  .map((file) => file.slice(0, -3));
const [name] = process.argv.splice(2, 1);
if (names.includes(name)) require(`./${name}.js`);
else {
  console.error(`usage: npm run bench -- NAME ...   (${names.join(", ")})`);
  process.exit(2);
}
