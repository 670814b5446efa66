/** Finds the rules of a policy that open a port of a tag, and runs the fleet's tests with that. Pure. */

import { isCertain } from "./access/access";
import { opensPort, TailnetPolicy } from "./access/policy";
import { type Rule, splitPorts } from "./access/rules";
import { type Peer, tagPeer, stringsIn } from "./access/selectors";

/** Describes a policy test that fails. */
export interface Breach {
  /** Text of the test's expectation, such as `tag:a reaches tag:b:22`. */
  readonly what: string;
  /** The rule that allows it, with its line; null if none does, but one should. */
  readonly rule: string | null;
}

const matchesTag = ({ selectors }: TailnetPolicy, among: readonly string[], tag: string): boolean =>
  isCertain(selectors.matchAny(among, tagPeer(tag)));

/** Returns the rules by which anybody reaches this port of a device, or of every device with a tag. */
export function rulesTo(
  policy: TailnetPolicy,
  target: string | Peer,
  port: number,
  protocol = "tcp",
): Rule[] {
  const peer = typeof target === "string" ? tagPeer(target) : target;
  return policy.rules.filter(
    (rule) =>
      rule.sources.length > 0 &&
      opensPort(rule, port, protocol) &&
      isCertain(policy.selectors.matchAny(rule.destinations, peer)),
  );
}

/**
 * Runs tests that are about tags.
 * @param tests our own; other tests are left to the API
 * @throws PolicyTextError when the text is invalid
 */
export function failingTests(
  text: string,
  tests: readonly Readonly<Record<string, unknown>>[],
  name: string,
): Breach[] {
  const policy = new TailnetPolicy(text, name);
  return tests.flatMap((test) => {
    const { src, proto } = test;
    if (typeof src !== "string" || !src.startsWith("tag:")) return [];
    const aboutTags = (key: string) => stringsIn(test[key]).filter((to) => to.startsWith("tag:"));
    const check = (to: string, shouldReach: boolean): Breach[] => {
      const [tag, port] = splitPorts(to);
      const rule = rulesTo(
        policy,
        tag,
        Number(port),
        typeof proto === "string" ? proto : "tcp",
      ).find(({ sources }) => matchesTag(policy, sources, src));
      if ((rule !== undefined) === shouldReach) return [];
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

/** Returns the first rule by which any device, including a user's, reaches a TCP port of a tag or a device. */
export function whoReaches(
  policy: TailnetPolicy,
  target: string | Peer,
  port: number,
): { readonly place: string; readonly who: string } | null {
  const [rule] = rulesTo(policy, target, port);
  if (!rule) return null;
  // No rule can name the empty tag, so only a selector for all tagged devices, such as `*`, matches it.
  const hasWildcardSource = matchesTag(policy, rule.sources, "");
  return { place: rule.place, who: hasWildcardSource ? "every device" : rule.sources.join(", ") };
}
