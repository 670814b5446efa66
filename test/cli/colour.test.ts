import type * as terminal from "../../cli/shared/terminal/terminal";

const { env, argv } = process;
const { isTTY } = process.stdout;

afterEach(() => {
  Object.assign(process, { env, argv });
  process.stdout.isTTY = isTTY;
});

function colourWith(isTerminal: boolean, variables: object, ...words: string[]) {
  Object.assign(process, { env: variables, argv: ["node", "fleet", ...words] });
  process.stdout.isTTY = isTerminal;
  jest.resetModules();
  return jest.requireActual<typeof terminal>("../../cli/shared/terminal/terminal").colour;
}

it.each([
  [true, {}, [], true],
  [true, { NO_COLOR: "" }, [], true],
  [true, { NO_COLOR: "1" }, [], false],
  [true, {}, ["--no-color"], false],
  [true, { TERM: "dumb" }, [], false],
  [true, { TERM: "dumb", CI: "true" }, [], true],
  [false, {}, [], false],
  [false, { CI: "true" }, [], false],
  [false, { FORCE_COLOR: "1" }, [], true],
  [false, { FORCE_COLOR: "1", NO_COLOR: "1" }, [], false],
])("on a terminal: %p, with %j and %j, colours: %p", (isTerminal, variables, words, isRed) => {
  const { red } = colourWith(isTerminal, variables, ...words);
  expect(red("down")).toBe(isRed ? "\x1b[31mdown\x1b[39m" : "down");
});

it("returns to the outer style after an inner one", () => {
  const { bold, dim, green, red } = colourWith(true, {});
  expect(red(`a${green("b")}c`)).toBe("\x1b[31ma\x1b[32mb\x1b[31mc\x1b[39m");
  expect(bold(`a${dim("b")}c`)).toBe("\x1b[1ma\x1b[2mb\x1b[22m\x1b[1mc\x1b[22m");
});
