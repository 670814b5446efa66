/**
 * Converts a command's terminal output to an SVG with colours for light and dark screens.
 *
 * usage: COMMAND | node docs/generator/picture.js 'typed command' > picture.svg
 *
 * The picture in lab.md, without the line that names the lab's folder:
 * npm run --silent lab | tail -n +2 | node docs/generator/picture.js 'npm run lab' > lab/lab.svg
 */

const { stripVTControlCharacters } = require("node:util");

/** In pixels, for a font size of 14. */
const LETTER = { width: 8.4, height: 17 };
const MARGIN = 16;

/** Terminal codes for colour and weight (SGR), with their class names; 0, 22 and 39 reset them. */
const CODES = new RegExp("\u001b\\[([\\d;]*)m");
const CLASSES = {
  1: "bold",
  2: "dim",
  31: "red",
  32: "green",
  33: "yellow",
  34: "blue",
  36: "cyan",
};

const STYLE = `
text { font: 14px ui-monospace, SFMono-Regular, Menlo, Consolas, monospace; white-space: pre; fill: #1f2328 }
rect { fill: #f6f8fa; stroke: #d1d9e0 }
.bold { font-weight: 600 } .dim { opacity: .6 }
.red { fill: #c93c37 } .green { fill: #1a7f37 } .yellow { fill: #9a6700 } .blue { fill: #0969da } .cyan { fill: #1b7c83 }
@media (prefers-color-scheme: dark) {
text { fill: #e6edf3 } rect { fill: #0d1117; stroke: #3d444d }
.red { fill: #ff7b72 } .green { fill: #56d364 } .yellow { fill: #e3b341 } .blue { fill: #79c0ff } .cyan { fill: #56d4dd }
}
`;

const escaped = (text) => text.replace(/&/g, "&amp;").replace(/</g, "&lt;");

/** The parts of a line with their classes; `on` contains the codes that previous lines have set. */
function drawLine(line, on) {
  // Texts and codes alternate.
  return line.split(CODES).map((part, index) => {
    if (index % 2 === 0) {
      const text = escaped(part);
      return on.size === 0 || part === ""
        ? text
        : `<tspan class="${[...on].join(" ")}">${text}</tspan>`;
    }
    for (const code of part.split(";")) {
      if (CLASSES[code]) on.add(CLASSES[code]);
      else for (const name of [...on]) if (isEnd(code, name)) on.delete(name);
    }
    return "";
  });
}

function isEnd(code, name) {
  const isWeight = name === "bold" || name === "dim";
  return code === "" || code === "0" || code === (isWeight ? "22" : "39");
}

function draw(output, typed) {
  const lines = [`\u001b[1m$ ${typed}\u001b[22m`, ...output.trimEnd().split("\n")];
  const lengths = lines.map((line) => stripVTControlCharacters(line).length);
  const width = Math.ceil(Math.max(...lengths) * LETTER.width) + 2 * MARGIN;
  const height = lines.length * LETTER.height + 2 * MARGIN;
  const on = new Set();
  const texts = lines.map((line, index) => {
    const y = (MARGIN + (index + 0.78) * LETTER.height).toFixed(1);
    // Sets the length explicitly, because fonts differ in width and columns have to stay aligned.
    const length = (lengths[index] * LETTER.width).toFixed(1);
    return `<text x="${MARGIN}" y="${y}" textLength="${length}">${drawLine(line, on).join("")}</text>`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" role="img">`,
    `<title>${escaped(typed)}</title><style>${STYLE}</style>`,
    `<rect x=".5" y=".5" width="${width - 1}" height="${height - 1}" rx="8"/>`,
    ...texts.filter((_, index) => lengths[index] > 0),
    "</svg>\n",
  ].join("\n");
}

module.exports = { draw };

if (require.main === module)
  process.stdout.write(draw(require("node:fs").readFileSync(0, "utf8"), process.argv[2] ?? ""));
