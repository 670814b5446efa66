/** Defines and formats findings. A finding is an error, a warning or a note about one position in the inventory. */

import { CODES, type FindingCode } from "./codes";

export type Severity = "error" | "warning" | "info";

/** Lists the keys and list indices that lead from the top of the file to a value. */
export type Path = readonly (string | number)[];

export interface Finding {
  readonly severity: Severity;
  /** Identifies the rule, and stays the same between releases. */
  readonly code: FindingCode;
  /** Names the value, such as `hosts.gpu-7.ssh_port` or `p2p_voters[3]`. It is empty for the whole file. */
  readonly path: string;
  readonly file: string;
  /** The line, counted from 1. */
  readonly line: number;
  /** The column, counted from 1. */
  readonly column: number;
  readonly message: string;
  /** Says what to write instead. It is null if the message says enough. */
  readonly hint: string | null;
}

/** A rule returns reports. A report becomes a finding when the file, line and severity are added. */
export interface Report {
  readonly code: FindingCode;
  readonly path: Path;
  /** True if the key is wrong rather than its value. */
  readonly atKey?: boolean;
  readonly message: string;
  readonly hint?: string;
}

export function severityOf(code: FindingCode): Severity {
  return CODES[code].severity;
}

/** Returns whether a finding lies in this host's entry. */
export function isAboutHost(name: string, { path }: Finding): boolean {
  const entry = formatPath(["hosts", name]);
  return path === entry || path.startsWith(`${entry}.`) || path.startsWith(`${entry}[`);
}

/** Formats a path as `hosts.gpu-7.ssh_port`, `p2p_voters[3]` or `hosts["a b"]`. */
export function formatPath(path: Path): string {
  return path.reduce<string>((text, segment) => {
    if (typeof segment === "number") return `${text}[${segment}]`;
    if (!/^[\w-]{1,100}$/.test(segment)) return `${text}[${quote(segment)}]`;
    return text === "" ? segment : `${text}.${segment}`;
  }, "");
}

/**
 * Quotes a value for a message as JSON, cut at 60 characters. Control characters are escaped to protect the terminal,
 * and special spaces because they look like ordinary ones.
 */
export function quote(value: unknown): string {
  const text = typeof value === "string" ? value : (JSON.stringify(value) ?? String(value));
  const cut = text.length > 60 ? `${text.slice(0, 59)}…` : text;
  const shown = escapeControls(typeof value === "string" ? JSON.stringify(cut) : cut);
  return shown.replace(/(?! )\p{Zs}/gu, escaped);
}

/** Shortens a reason inside another message, because the reasons of a refused host can be long. */
export function cite(reason: string): string {
  return reason.length > 120 ? `${reason.slice(0, 119)}…` : reason;
}

/** Shows control characters, and characters that are invisible or change the text direction, as `\u001b`. */
export function escapeControls(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, escaped);
}

function escaped(character: string): string {
  return `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`;
}

/** Orders findings by their place in the file, then by code and message. */
export function compareFindings(a: Finding, b: Finding): number {
  return (
    a.line - b.line ||
    a.column - b.column ||
    a.code.localeCompare(b.code, "en") ||
    a.message.localeCompare(b.message, "en")
  );
}

/** Formats a finding as one line without the hint: `distributed_hosts.yaml:41:5 hosts.gpu-7.ssh_port: expected …`. */
export function formatFinding(finding: Finding): string {
  const place = finding.path === "" ? "" : ` ${finding.path}`;
  return `${finding.file}:${finding.line}:${finding.column}${place}: ${finding.message}`;
}
