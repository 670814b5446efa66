/** The default policy of a new tailnet, and our replacement for it. */

import { canonical, readLeniently } from "./hujson";

/**
 * Replaces Tailscale's default policy, which lets everyone reach everything, in a tailnet that never had another one:
 * users can still reach their own devices.
 */
export const BASE_POLICY = `{
  // People reach their own devices. Add your own rules; p2p-fleet changes only the entries it marks.
  "grants": [
    {"src": ["autogroup:member"], "dst": ["autogroup:self"], "ip": ["*"]},
  ],
  "ssh": [
    {"action": "check", "src": ["autogroup:member"], "dst": ["autogroup:self"], "users": ["autogroup:nonroot", "root"]},
  ],
}
`;

const ALLOW_ALL: readonly string[] = [
  { acls: [{ action: "accept", src: ["*"], dst: ["*:*"] }] },
  { acls: [{ action: "accept", users: ["*"], ports: ["*:*"] }] },
  { grants: [{ src: ["*"], dst: ["*"], ip: ["*"] }] },
].map(canonical);

/**
 * Returns whether this is the policy of a new tailnet: one rule that allows everything, possibly with the default rules
 * for Tailscale SSH and Funnel. The API makes the final check (412 if it was edited).
 */
export function isUntouched(text: string): boolean {
  const policy = readLeniently(text);
  const { ssh, nodeAttrs, tagOwners, groups, hosts, tests, ...rules } = policy;
  const own = [tagOwners, groups, hosts, tests].some(
    (part) => part !== undefined && Object.keys(part as object).length > 0,
  );
  const isGiven = (list: unknown) =>
    list === undefined || (Array.isArray(list) && list.length <= 1);
  return !own && isGiven(ssh) && isGiven(nodeAttrs) && ALLOW_ALL.includes(canonical(rules));
}
