/**
 * Reads Ansible's INI format: `[group]` with lines such as `web[01:03] ansible_host=…`, `[group:vars]`,
 * `[group:children]`.
 */

import { quote } from "../../../hosts/finding";
import { type AnsibleInventory, type Variables } from "./ansibleInventory";
import { shellWords, withoutShellComment } from "./words";

const HEADER = /^\[([^\]:\s]+)(?::(vars|children|hosts))?\]\s*(?:[#;].*)?$/;

/**
 * Adds the text's groups and hosts to the inventory.
 * @throws Error naming the first invalid line
 */
export function readIni(text: string, inventory: AnsibleInventory): void {
  let [group, kind] = ["ungrouped", "hosts"];
  for (const [index, raw] of text.split(/\r\n?|\n/).entries()) {
    const line = raw.trim();
    if (/^([#;]|$)/.test(line)) continue;
    const invalid = (what: string): Error => {
      // A value may be a password.
      const start = quote(line.replace(/(=|:\s).+/, "$1…"));
      return new Error(`line ${index + 1} is no ${what} of an Ansible inventory: ${start}`);
    };
    const header = HEADER.exec(line);
    if (header) [, group = "", kind = "hosts"] = header;
    else if (/^\[[^\]]*\]$/.test(line) && !/^\[[\da-f:.]+\]$/i.test(line)) throw invalid("section");
    else if (kind === "children") inventory.addChild(group, line.replace(/\s.*/, ""));
    else if (kind === "vars") {
      if (!line.includes("=")) throw invalid("variable");
      inventory.setVariables(group, assignment(line));
    } else {
      const [pattern = "", ...words] = shellWords(withoutShellComment(line)) ?? [];
      const comment = words.findIndex((word) => word.startsWith(";"));
      const assignments = comment < 0 ? words : words.slice(0, comment);
      const isName = /^(?!---)[\p{L}\w.:@+%[\]-]+(?<![^:]:)$/u.test(pattern);
      if (!isName || assignments.some((word) => !word.includes("="))) throw invalid("host");
      const variables = Object.assign({}, ...assignments.map(assignment)) as Variables;
      inventory.addHosts(group, pattern, variables);
    }
  }
}

function assignment(text: string): Variables {
  const equals = text.indexOf("=");
  return { [text.slice(0, equals).trim()]: literal(text.slice(equals + 1).trim()) };
}

/** Ansible reads a value as a Python literal if it is one, and only then a comment may follow. */
function literal(text: string): string | null {
  const [, double, single, word] =
    /^(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|(-?\d+|None))\s*(?:#.*)?$/.exec(text) ?? [];
  if (word === "None") return null;
  return (double ?? single)?.replace(/\\(["'\\])/g, "$1") ?? word ?? text;
}
