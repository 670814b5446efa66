/** Resolves an Ansible variable to its text. Templates that only refer to other variables are filled in. Pure. */

import { type Variables } from "./ansibleInventory";
import { asMapping } from "./ansibleYaml";

export type Value = { readonly text: string } | { readonly problem: string };

const TEMPLATE: Value = { problem: "a template" };
const VAULT: Value = { problem: "encrypted with Ansible Vault" };
/** Matches a variable with attributes, such as `hostvars['hub'].ansible_host`. */
const REFERENCE = /^[a-z_]\w*(?:\.\w+|\[(?:'[^']*'|"[^"]*")\])*$/i;
/** A value may refer to other variables this often in all. That also stops variables that refer to each other. */
const MAX_REFERENCES = 100;
/** No address, path or list of ssh's options is longer. */
const MAX_LENGTH = 10_000;
const TOO_LONG: Value = { problem: `longer than ${MAX_LENGTH} characters` };

export const isVault = (text: string): boolean => text.trimStart().startsWith("$ANSIBLE_VAULT;");

/**
 * Returns a value's text, or why it has none.
 * @param hosts the variables of every host
 */
export function resolveValue(
  value: unknown,
  host: string,
  hosts: ReadonlyMap<string, Variables>,
  references = { left: MAX_REFERENCES },
): Value {
  // `ansible-inventory --list` wraps these two kinds of values.
  const { __ansible_vault: vault, __ansible_unsafe: unsafe } = asMapping(value) ?? {};
  if (typeof unsafe === "string") return /\{[{%]/.test(unsafe) ? TEMPLATE : { text: unsafe };
  if (vault !== undefined || (typeof value === "string" && isVault(value))) return VAULT;
  if (typeof value !== "string") return { problem: "not a single value" };
  if (value.length > MAX_LENGTH) return TOO_LONG;
  if (/\{[%#]/.test(value)) return TEMPLATE;
  let text = "";
  for (const [index, part] of value.split(/\{\{(.*?)\}\}/s).entries()) {
    const filled = index % 2 === 0 ? { text: part } : lookUp(part.trim(), host, hosts, references);
    if ("problem" in filled) return filled;
    text += filled.text;
    if (text.length > MAX_LENGTH) return TOO_LONG;
  }
  return text.includes("{{") ? TEMPLATE : { text };
}

function lookUp(
  expression: string,
  current: string,
  hosts: ReadonlyMap<string, Variables>,
  references: { left: number },
): Value {
  if (!REFERENCE.test(expression) || references.left-- <= 0) return TEMPLATE;
  const keys = [...expression.matchAll(/'([^']*)'|"([^"]*)"|\w+/g)].map(
    ([word, single, double]) => single ?? double ?? word,
  );
  const [host = "", ...path] = keys[0] === "hostvars" ? keys.slice(1) : [current, ...keys];
  let value: unknown = hosts.has(host) && {
    ...hosts.get(host),
    inventory_hostname: host,
    inventory_hostname_short: /^[\d.]+$/.test(host) ? host : host.split(".")[0],
  };
  for (const key of path) value = asMapping(value)?.[key];
  return value === undefined || value === null
    ? TEMPLATE
    : resolveValue(value, host, hosts, references);
}
