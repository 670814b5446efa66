/** Lists for the plan what writing a policy changes in the one that is in force. Pure. */

import { isMapping } from "../../../hosts/mapping";
import { shownLine } from "../../../hosts/secrets";
import { type Change } from "../../fleet/common/planTypes";
import { textOf } from "../../fleet/plan/keyChanges";
import { TAILNET_POLICY } from "../../fleet/plan/networkSteps";
import { hostList } from "../../shared/hostList";
import { fieldsOf, readRules, type Rule } from "./access/rules";
import { portsText } from "./access/text";
import { LIVE } from "./decidePolicy";
import { canonical, jsonValueOf, readPolicy } from "./hujson";

const SHOWN_ADDRESSES = 4;
/** These sections have lines of their own, or allow nothing. */
const LISTED = ["grants", "acls", "ssh", "tagowners", "tests", "sshtests"];

/** @throws PolicyTextError when a text is invalid */
export function policyChanges(live: string, wanted: string): Change[] {
  const [before, after] = [readRules(live, LIVE), readRules(wanted, LIVE)];
  const lines = [
    ...missingIn(after, before).map((rule) => `- ${ruleText(rule)}`),
    ...missingIn(before, after).map((rule) => `+ ${ruleText(rule)}`),
  ];
  const [was, is] = [fieldsOf(readPolicy(live, LIVE)), fieldsOf(readPolicy(wanted, LIVE))];
  const differing = (one: Record<string, unknown>, other: Record<string, unknown>): string[] =>
    Object.keys({ ...one, ...other }).filter(
      (key) => canonical(one[key] ?? null) !== canonical(other[key] ?? null),
    );
  const [oldTags, newTags] = [fieldsOf(was["tagowners"]), fieldsOf(is["tagowners"])];
  const tags = differing(oldTags, newTags).sort();
  const listed = (name: string, items: readonly string[]): Change[] =>
    items.length === 0 ? [] : [{ name, text: items.join(", ") }];
  const others = differing(was, is).filter((key) => !LISTED.includes(key));
  const ofRules = lines.length > 0 ? "rules that go (-) and come (+)" : "written; its rules stay";
  const text = others.length > 0 ? `${ofRules}; also changed: ${others.join(", ")}` : ofRules;
  const shownSections = [...(tags.some((tag) => tag in oldTags) ? ["tagowners"] : []), ...others];
  const sectionLines = shownSections.flatMap((key) => sectionDiff(key, was[key], is[key]));
  return [
    { name: TAILNET_POLICY, text, lines: [...lines, ...sectionLines] },
    ...listed(
      "new tailnet tags",
      tags.filter((tag) => !(tag in oldTags)),
    ),
    ...listed(
      "tailnet tags that go, or get other owners",
      tags.filter((tag) => tag in oldTags),
    ),
  ];
}

/** Returns a line for each item of a section that goes or comes, such as `+ groups: group:ops: ann@example.com`. */
function sectionDiff(key: string, before: unknown, after: unknown): string[] {
  const [was, is] = [itemsOf(before), itemsOf(after)];
  const only = (sign: string, items: readonly string[], others: readonly string[]): string[] =>
    items
      .filter((item) => !others.includes(item))
      .map((item) => shownLine(`${sign} ${key}: ${item}`));
  return [...only("-", was, is), ...only("+", is, was)];
}

/** Splits a section into the items of its lists, each after the keys that lead to it. */
function itemsOf(value: unknown): string[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value.map(inWords);
  if (!isMapping(value)) return [inWords(value)];
  return Object.entries(value).flatMap(([key, inner]) => {
    const items = itemsOf(inner);
    return (items.length > 0 ? items : ["none"]).map((item) => `${key}: ${item}`);
  });
}

function inWords(value: unknown): string {
  if (Array.isArray(value)) return value.map(inWords).join(", ");
  if (!isMapping(value)) return textOf(value);
  return Object.entries(value)
    .map(([key, inner]) => `${key} ${inWords(inner)}`)
    .join("; ");
}

/** Returns those of the rules that the others lack. A rule's place and its comments do not count. */
function missingIn(others: readonly Rule[], rules: readonly Rule[]): Rule[] {
  const keyOf = ({ node, destinations }: Rule): string =>
    canonical([node ? jsonValueOf(node) : null, destinations]);
  const known = new Set(others.map(keyOf));
  return rules.filter((rule) => !known.has(keyOf(rule)));
}

/** Returns a line such as `tag:a → tag:b: tcp:8770`. */
function ruleText({ sources, destinations, ports, ssh }: Rule): string {
  const sorted = ports.toSorted((one, other) => one.first - other.first);
  const what = ssh
    ? `Tailscale SSH as ${ssh.logins.join(", ")} (${ssh.action})`
    : portsText(sorted) || "no TCP or UDP port";
  return `${endsText(sources)} → ${endsText(destinations)}: ${what}`;
}

/** Names every tag, group and user. A fleet's own devices would fill the line with their addresses. */
function endsText(ends: readonly string[]): string {
  const addresses = ends.filter((end) => /^(\d+\.|fd7a:)[\da-f.:]+$/.test(end));
  const names = ends.filter((end) => !addresses.includes(end));
  return [
    ...names.map((name) => (name === "*" ? "everybody" : name)),
    ...(addresses.length > 0 ? [hostList(addresses, SHOWN_ADDRESSES)] : []),
  ].join(", ");
}
