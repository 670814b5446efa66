/**
 * Evaluates offline which connections a policy allows between tagged devices: grants and the older `acls`, with tags as
 * sources and destinations. Groups and users never match a tag (tailscale.com/kb/1337/policy-syntax). Of address
 * ranges, only those that contain every device's address are known to match.
 */

import { position, parseHujson, readPolicy, section, valueOf } from "./hujson";

export interface Breach {
  /** Text of the test's expectation, such as `tag:a reaches tag:b:22`. */
  readonly what: string;
  /** The rule that allows it, with its line; null if none does, but one should. */
  readonly rule: string | null;
}

interface Rule {
  readonly place: string;
  readonly sources: readonly string[];
  reaches(tag: string, proto: string, port: number): boolean;
}

/** Address ranges that contain every device: all of a tailnet's addresses, or all addresses. */
const EVERYBODY: readonly string[] = [
  "*",
  "autogroup:danger-all",
  "autogroup:tagged",
  "0.0.0.0/0",
  "::/0",
  "[::]/0",
  "100.64.0.0/10",
  "fd7a:115c:a1e0::/48",
];

const texts = (value: unknown): string[] =>
  (Array.isArray(value) ? value : []).filter((item): item is string => typeof item === "string");

/** Tells whether a selector matches a tag; aliases of `hosts` and `ipset:` names may mean everyone. */
type Meaning = (selector: string, tag: string) => boolean;

function meaningOf(policy: Record<string, unknown>): Meaning {
  const hosts = (policy["hosts"] ?? {}) as Record<string, unknown>;
  const sets = (policy["ipsets"] ?? {}) as Record<string, unknown>;
  return (selector, tag) => {
    const parts = texts(sets[selector]).map((part) => part.replace(/^(add )?(host:)?/, ""));
    return [selector, ...parts].some(
      (one) => one === tag || EVERYBODY.includes(String(hosts[one] ?? one)),
    );
  };
}

/** Normalizes field names: older policies have `Users` for `users`. */
function fieldsOf(value: unknown): Record<string, unknown> {
  if (typeof value !== "object" || value === null) return {};
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key.toLowerCase(), item]));
}

/** Returns whether a text such as `*`, `22`, `80,443` or `8000-8100` includes the port. */
function hasPort(ports: string, port: number): boolean {
  return ports.split(",").some((part) => {
    if (part === "*") return true;
    const [from = "", to = from] = part.split("-");
    return Number(from) <= port && port <= Number(to);
  });
}

/** Returns the name of a protocol, which may be given as IANA's number. */
function protoName(word: unknown): string {
  const name = String(word).toLowerCase();
  return { "6": "tcp", "17": "udp" }[name] ?? name;
}

/** Returns whether a grant's `ip` (`*`, `tcp:*`, `tcp:22`, `22`) allows the protocol and port. */
function carries(ip: string, proto: string, port: number): boolean {
  if (ip === "*") return true;
  const colon = ip.lastIndexOf(":");
  const name = protoName(colon === -1 ? "" : ip.slice(0, colon));
  return (name === "" || name === "*" || name === proto) && hasPort(ip.slice(colon + 1), port);
}

/** Tailscale's default for a policy with neither section (tailscale.com/kb/1018/acls). */
const NO_SECTION = "the default (it has neither grants nor acls)";

function rulesOf(text: string, name: string, isTag: Meaning): Rule[] {
  const root = parseHujson(text, name);
  if (!["grants", "acls"].some((key) => section(root, key, "array", name)))
    return [{ place: NO_SECTION, sources: ["*"], reaches: () => true }];
  const read = (
    key: "grants" | "acls",
    make: (rule: Record<string, unknown>) => Omit<Rule, "place">,
  ) =>
    (section(root, key, "array", name)?.children ?? []).map((node, index) => ({
      place: `${key}[${index}] (line ${position(text, node.offset).line})`,
      ...make(fieldsOf(valueOf(node))),
    }));
  return [
    ...read("grants", ({ src, dst, ip }) => ({
      sources: texts(src),
      reaches: (tag, proto, port) =>
        texts(dst).some((selector) => isTag(selector, tag)) &&
        texts(ip).some((one) => carries(one, proto, port)),
    })),
    ...read("acls", ({ action, src, users, dst, ports, proto: only }) => ({
      sources: action === "accept" ? [...texts(src), ...texts(users)] : [],
      reaches: (tag, proto, port) =>
        (only === undefined || only === "" || protoName(only) === proto) &&
        [...texts(dst), ...texts(ports)].some((target) => {
          const colon = target.lastIndexOf(":");
          return isTag(target.slice(0, colon), tag) && hasPort(target.slice(colon + 1), port);
        }),
    })),
  ];
}

function letsThrough(
  rules: readonly Rule[],
  isTag: Meaning,
  from: string,
  to: string,
  proto: string,
): Rule | undefined {
  const colon = to.lastIndexOf(":");
  const port = Number(to.slice(colon + 1));
  return rules.find(
    ({ sources, reaches }) =>
      sources.some((selector) => isTag(selector, from)) && reaches(to.slice(0, colon), proto, port),
  );
}

/**
 * Runs tests that are about tags.
 * @param tests our own; other tests may depend on addresses, which only the API can evaluate
 * @throws PolicyTextError when the text is invalid
 */
export function failingTests(
  text: string,
  tests: readonly Readonly<Record<string, unknown>>[],
  name: string,
): Breach[] {
  const isTag = meaningOf(readPolicy(text, name));
  const rules = rulesOf(text, name, isTag);
  return tests.flatMap((test) => {
    const { src, proto } = test;
    if (typeof src !== "string" || !src.startsWith("tag:")) return [];
    const aboutTags = (key: string) => texts(test[key]).filter((to) => to.startsWith("tag:"));
    const check = (to: string, isWanted: boolean): Breach[] => {
      const rule = letsThrough(rules, isTag, src, to, typeof proto === "string" ? proto : "tcp");
      if ((rule !== undefined) === isWanted) return [];
      return [
        { what: `${src} ${rule ? "reaches" : "does not reach"} ${to}`, rule: rule?.place ?? null },
      ];
    };
    return [
      ...aboutTags("accept").flatMap((to) => check(to, true)),
      ...aboutTags("deny").flatMap((to) => check(to, false)),
    ];
  });
}

/** Returns the first rule by which any device, including a user's, reaches a TCP port of a tag. */
export function whoReaches(
  text: string,
  tag: string,
  port: number,
  name: string,
): { readonly place: string; readonly who: string } | null {
  const isTag = meaningOf(readPolicy(text, name));
  const rule = rulesOf(text, name, isTag).find(
    ({ sources, reaches }) => sources.length > 0 && reaches(tag, "tcp", port),
  );
  if (!rule) return null;
  const isAnybody = rule.sources.some((selector) => isTag(selector, ""));
  return { place: rule.place, who: isAnybody ? "every device" : rule.sources.join(", ") };
}
