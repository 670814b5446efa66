/** Defines and renders one line of `fleet doctor`. Pure. */

import { singleLine } from "../../components/shared/untrusted";
import { maskLogins } from "../../hosts/logins";
import { colour } from "../shared/terminal/terminal";

export interface Check {
  readonly name: string;
  /** A check is `skipped` if it does not apply, or an earlier failure prevents it. */
  readonly status: "ok" | "warning" | "failed" | "skipped";
  readonly message: string;
  /** Says what to do. Every warning and failure has one. */
  readonly fix: string | null;
}

const plain =
  (status: Check["status"]) =>
  (name: string, message: string): Check => ({ name, status, message, fix: null });
const withFix =
  (status: Check["status"]) =>
  (name: string, message: string, fix: string): Check => ({ name, status, message, fix });

export const ok = plain("ok");
export const skipped = plain("skipped");
export const warning = withFix("warning");
export const failed = withFix("failed");

/** Returns only the first line of an error's message, because a YAML error quotes the file in the others. */
export const reasonOf = (error: unknown): string =>
  (error as Error).message.split("\n")[0]?.replace(/:$/, "") ?? "";

/** Shorter values, such as `true`, would mask ordinary words. */
const SHORTEST_SECRET = 8;

/** Masks the secrets in a check. Its messages quote APIs and Pulumi, which may repeat what they were given. */
export function withoutSecrets(check: Check, secrets: readonly string[]): Check {
  const long = secrets.map((one) => one.trim()).filter((one) => one.length >= SHORTEST_SECRET);
  const hide = (text: string): string =>
    singleLine(maskLogins(long.reduce((rest, secret) => rest.replaceAll(secret, "****"), text)));
  return { ...check, message: hide(check.message), fix: check.fix && hide(check.fix) };
}

const PAINT = { ok: colour.green, warning: colour.yellow, failed: colour.red, skipped: colour.dim };
const STATUS_WIDTH = 9;
const NAME_WIDTH = 12;

export function renderCheck({ name, status, message, fix }: Check): string {
  const line = `${PAINT[status](status.padEnd(STATUS_WIDTH))}${name.padEnd(NAME_WIDTH)}${message}\n`;
  return fix === null ? line : `${line}${" ".repeat(STATUS_WIDTH + NAME_WIDTH)}-> ${fix}\n`;
}
