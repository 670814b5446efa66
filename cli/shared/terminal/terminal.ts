/** Knows the terminal's colours and width, and makes text safe to print there. */

import { styleText } from "node:util";
import { clip } from "../../../components/shared/columns";
import { singleLine } from "../../../components/shared/untrusted";

/** Node's own check differs: it lets FORCE_COLOR override NO_COLOR, and leaves out terminals that it does not know. */
function hasColours({ argv, env, stdout }: NodeJS.Process): boolean {
  if (env["NO_COLOR"] || argv.includes("--no-color")) return false;
  if (env["FORCE_COLOR"]) return true;
  if (env["CI"] || argv.includes("--color")) return stdout.isTTY || "FORCE_COLOR" in env;
  return stdout.isTTY && env["TERM"] !== "dumb";
}

const isColoured = hasColours(process);

function painter(style: Parameters<typeof styleText>[0]): (text: string) => string {
  return (text) => (isColoured ? styleText(style, text, { validateStream: false }) : text);
}

/** Colours text on a terminal, and respects NO_COLOR, --no-color and FORCE_COLOR. */
export const colour = {
  bold: painter("bold"),
  dim: painter("dim"),
  red: painter("red"),
  green: painter("green"),
  yellow: painter("yellow"),
  cyan: painter("cyan"),
};

/** Returns the width for tables: the terminal's, between 60 and 120, or 100 without a terminal. */
export function tableWidth(): number {
  const columns = process.stdout.isTTY ? process.stdout.columns : 100;
  return Math.max(60, Math.min(120, columns));
}

/** A longer text would push the rest off the screen. The JSON has all of it. */
const MAX_LINE_LENGTH = 240;

/** Makes one short line of a text from a host or the inventory, which must not fake a row, or steer the terminal. */
export function safeLine(text: string): string {
  return clip(singleLine(text), MAX_LINE_LENGTH);
}

/** Matches the characters that `JSON.stringify` leaves as they are, and that a terminal or a CI runner obeys. */
const ACTIVE = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]|#(?=#\w*\[)/g;

/** Returns JSON that is safe to print, and reads back as the same value. It is one line if `indent` is 0. */
export function safeJson(value: unknown, indent = 2): string {
  const escaped = (character: string) =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value, null, indent).replace(ACTIVE, escaped);
}

export function printJson(value: unknown): void {
  process.stdout.write(`${safeJson(value)}\n`);
}
