/** Colour and width of the terminal, and text that is safe to print there. */

import picocolors from "picocolors";
import { oneLine } from "../components/drain/text";
import { escapeControls } from "../hosts/finding";

/** Colours on a terminal; respects NO_COLOR, --no-color and FORCE_COLOR (picocolors). */
export const colour = picocolors.createColors(
  picocolors.isColorSupported && (process.stdout.isTTY || "FORCE_COLOR" in process.env),
);

/** Columns for tables: the terminal's, between 60 and 120; 100 without a terminal. */
export function tableWidth(): number {
  const columns = process.stdout.isTTY ? process.stdout.columns : 100;
  return Math.max(60, Math.min(120, columns));
}

/** A longer text would push the rest off the screen. The JSON has all of it. */
const MAX_LINE_LENGTH = 240;

/** Text from hosts and from the inventory must not fake a row, or steer the terminal. */
export function safeLine(text: string): string {
  const line = escapeControls(oneLine(text));
  return line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH - 1)}…` : line;
}

/** What `JSON.stringify` leaves as it is, and a terminal or a CI runner obeys. */
const ACTIVE = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]|#(?=#\w*\[)/g;

/** One line if `indent` is 0. It reads back as the same value. */
export function safeJson(value: unknown, indent = 2): string {
  const escaped = (character: string) =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value, null, indent).replace(ACTIVE, escaped);
}

export function printJson(value: unknown): void {
  process.stdout.write(`${safeJson(value)}\n`);
}
