/** Reads the grants, the older `acls` and the `ssh` rules of a policy (tailscale.com/kb/1337/policy-syntax). Pure. */

import { type Node } from "jsonc-parser";
import { canonical, parseHujson, position, section, jsonValueOf } from "../hujson";
import { type Access, ALLOWED, anyOf, bothOf, dependsOn } from "./access";
import { stringsIn } from "./selectors";

/** Other protocols are not evaluated. */
export const PROTOCOLS = ["tcp", "udp"] as const;
export const LAST_PORT = 65_535;

export interface PortRange {
  readonly protocol: string;
  readonly first: number;
  readonly last: number;
}

/** An entry of `acls` becomes one rule for each destination, because each has ports of its own. */
export interface Rule {
  /** Says where the rule is in the policy, such as `grants[0] (line 3)`. */
  readonly place: string;
  /** The entry in the text. A policy without any rules has none. */
  readonly node?: Node;
  readonly sources: readonly string[];
  readonly destinations: readonly string[];
  /** Holds the rule's further conditions: device postures and `via` routes. */
  readonly condition: Access;
  /** Lists the ports that the rule opens. It is empty for an `ssh` rule. */
  readonly ports: readonly PortRange[];
  readonly ssh?: { readonly action: string; readonly logins: readonly string[] };
}

type Fields = Record<string, unknown>;

/** Returns an object's fields with names in lower case, because older policies have `Users` for `users`. */
export function fieldsOf(value: unknown): Fields {
  if (typeof value !== "object" || value === null) return {};
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key.toLowerCase(), item]));
}

/** Splits `tag:a:22` or `tcp:22` before its ports. */
export function splitPorts(text: string): [string, string] {
  const colon = text.lastIndexOf(":");
  return [text.slice(0, Math.max(colon, 0)), text.slice(colon + 1)];
}

/**
 * @param protocol a name or IANA's number; empty for all
 * @param ports such as `*`, `22`, `80,443` or `8000-8100`
 */
function rangesOf(protocol: string, ports: string): PortRange[] {
  const name = { "6": "tcp", "17": "udp" }[protocol] ?? protocol.toLowerCase();
  return PROTOCOLS.filter((one) => ["", "*", one].includes(name)).flatMap((one) =>
    ports.split(",").map((range) => {
      const [first = 1, last = first] =
        range === "*" ? [1, LAST_PORT] : range.split("-").map(Number);
      return { protocol: one, first, last };
    }),
  );
}

/** A policy with neither grants nor acls allows everything (tailscale.com/kb/1018/acls). */
const WITHOUT_RULES: Rule = {
  place: "the default (it has neither grants nor acls)",
  sources: ["*"],
  destinations: ["*"],
  condition: ALLOWED,
  ports: rangesOf("", "*"),
};

/** @throws PolicyTextError when the text is invalid */
export function readRules(text: string, name: string): Rule[] {
  const root = parseHujson(text, name);
  const policy = fieldsOf(jsonValueOf(root));
  const read = (key: string, toRules: (entry: Fields) => Partial<Rule>[]): Rule[] =>
    (section(root, key, "array", name)?.children ?? []).flatMap((node, index) => {
      const entry = fieldsOf(jsonValueOf(node));
      const common = {
        place: `${key}[${index}] (line ${position(text, node.offset).line})`,
        node,
        sources: stringsIn(entry["src"]),
        destinations: stringsIn(entry["dst"]),
        condition: conditionOf(entry, policy),
        ports: [],
      };
      return toRules(entry).map((rule) => ({ ...common, ...rule }));
    });
  return [
    ...(policy["grants"] || policy["acls"] ? [] : [WITHOUT_RULES]),
    ...read("grants", ({ ip }) => [
      { ports: stringsIn(ip).flatMap((one) => rangesOf(...splitPorts(one))) },
    ]),
    ...read("acls", aclRules),
    ...read("ssh", ({ action, users }) => [
      { ssh: { action: String(action), logins: stringsIn(users) } },
    ]),
  ];
}

function aclRules({ action, src, users, dst, ports, proto }: Fields): Partial<Rule>[] {
  if (action !== "accept") return [];
  return [...stringsIn(dst), ...stringsIn(ports)].map(splitPorts).map(([destination, list]) => ({
    sources: [...stringsIn(src), ...stringsIn(users)],
    destinations: [destination],
    ports: rangesOf(String(proto ?? ""), list),
  }));
}

/**
 * Turns a rule's postures and routes into open questions. Each quotes the posture's definition, so that editing it
 * counts as a change.
 */
function conditionOf({ srcposture, via }: Fields, policy: Fields): Access {
  const definitions = Object(policy["postures"]) as Fields;
  const postures = stringsIn(srcposture ?? policy["defaultsrcposture"]).map((posture) =>
    dependsOn(`the source meets ${posture} ${canonical(definitions[posture] ?? [])}`),
  );
  const routers = stringsIn(via).map((tag) => dependsOn(`the route leads through ${tag}`));
  const oneOf = (choices: Access[]): Access => (choices.length === 0 ? ALLOWED : anyOf(choices));
  return bothOf(oneOf(postures), oneOf(routers));
}
