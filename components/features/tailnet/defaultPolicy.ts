/**
 * A new tailnet's policy allows everything, so a rented machine could reach the team's laptops. This recognizes that
 * policy, and replaces its rule. Pure.
 * Example: on the first run, the rule from `*` to `*` becomes one for people and the team's own tags, and one that lets
 * people reach SSH on tagged devices.
 * Rules: components/features/tailnet/README.md#the-policy
 */

import { fieldsOf, readRules, splitPorts } from "./access/rules";
import { stringsIn } from "./access/selectors";
import { append, inlineJson, replaceEntry } from "./edit";
import { canonical, parseHujson, readLeniently, jsonValueOf } from "./hujson";
import { narrowRule, type Outside } from "./wideRules";

const ALLOW_ALL_GRANT = { src: ["*"], dst: ["*"], ip: ["*"] };

/** The forms that the default rule has had. */
const ALLOW_ALL: readonly string[] = [
  { action: "accept", src: ["*"], dst: ["*:*"] },
  { action: "accept", users: ["*"], ports: ["*:*"] },
  ALLOW_ALL_GRANT,
].map(canonical);

const isAllowAll = (entry: unknown): boolean => ALLOW_ALL.includes(canonical(fieldsOf(entry)));

/** Says for each section that a new tailnet may have whether an entry is the default one. */
const DEFAULT_ENTRIES: Readonly<Record<string, (entry: Record<string, unknown>) => boolean>> = {
  acls: isAllowAll,
  grants: isAllowAll,
  ssh: ({ action, dst }) => action === "check" && String(dst) === "autogroup:self",
  nodeAttrs: ({ attr }) => String(attr) === "funnel",
};

/** Returns whether this looks like the policy of a new tailnet. The API makes the final check (412 if it was edited). */
export function isUntouched(text: string): boolean {
  const sections = Object.entries(readLeniently(text)).filter(
    ([, section]) => !["[]", "{}"].includes(canonical(section)),
  );
  const isDefault = ([key, section]: [string, unknown]): boolean =>
    Array.isArray(section) &&
    section.length === 1 &&
    DEFAULT_ENTRIES[key]?.(fieldsOf(section[0])) === true;
  return sections.every(isDefault) && sections.some(([key]) => key === "acls" || key === "grants");
}

/**
 * These comments lack the `p2p-fleet:` marker, because the replacement rules belong to the team, and later runs only
 * take the fleet's new tags out of the first one.
 */
const COMMENTS = [
  "// This replaces the rule that allowed everything. It leaves out the tags of p2p-fleet; add new tags and subnets of your own.",
  "// People reach SSH on tagged devices. Do not open all ports there, because they lead to a container's loopback.",
] as const;

/**
 * Returns the policy with narrower rules in place of the default one. All other text stays.
 * @throws PolicyTextError when the text is invalid
 */
export function withoutAllowAll(text: string, name: string, outside: Outside): string {
  const rule = readRules(text, name).find(({ node }) => !node || isAllowAll(jsonValueOf(node)));
  if (!rule) return text;
  // A policy without rules has the default rule without saying so.
  const edited = rule.node
    ? replaceEntry(
        text,
        rule.node,
        narrowRule(text, name, rule.place, outside).map(
          (entry, index) => `${COMMENTS[index]}\n${inlineJson(entry)}`,
        ),
      )
    : append(text, parseHujson(text, name), [`"grants": [\n  ${inlineJson(ALLOW_ALL_GRANT)},\n]`]);
  return withoutAllowAll(edited, name, outside);
}

/**
 * Takes the fleet's tags out of the rule that has replaced the default one. It has listed every tag that was the team's
 * then, such as `tag:vast-nodes` before the fleet had a host at Vast.
 * @throws PolicyTextError when the text is invalid
 */
export function withoutFleetTags(text: string, name: string, fleetTags: readonly string[]): string {
  const node = readRules(text, name).find(
    (rule) => rule.node && text.slice(0, rule.node.offset).trimEnd().endsWith(COMMENTS[0]),
  )?.node;
  if (!node) return text;
  const entry = jsonValueOf(node) as Record<string, unknown>;
  const isKept = (selector: string): boolean => !fleetTags.includes(selector);
  const src = stringsIn(entry["src"]).filter(isKept);
  const dst = stringsIn(entry["dst"]).filter((one) =>
    isKept("action" in entry ? splitPorts(one)[0] : one),
  );
  const narrowed = { ...entry, src, dst };
  const staysAsItIs =
    src.length === 0 || dst.length === 0 || canonical(narrowed) === canonical(entry);
  return staysAsItIs ? text : replaceEntry(text, node, [inlineJson(narrowed)]);
}
