/** Rules about access: to the tailnet, and through Cloudflare Access. */

import { type ResourceValidationPolicy } from "@pulumi/policy";

const DAY = 86_400;
/** Tailscale's maximum and default. */
const MAX_DAYS = 90;

export const authKeyBounded: ResourceValidationPolicy = {
  name: "auth-key-bounded",
  description: "A tailnet's auth key has a tag, which the policy file restricts, and expires soon.",
  enforcementLevel: "mandatory",
  configSchema: { properties: { days: { type: "integer", default: MAX_DAYS } } },
  validateResource: (args, report) => {
    const { type, props, name } = args;
    if (type !== "tailscale:index/tailnetKey:TailnetKey") return;
    const { days = MAX_DAYS } = args.getConfig<{ days?: number }>();
    const tags = (props["tags"] ?? []) as readonly string[];
    if (tags.length === 0)
      report(`${name}: devices that join with this key have no tag; give it tags`);
    const seconds = Number(props["expiry"] ?? MAX_DAYS * DAY);
    if (seconds > days * DAY)
      report(
        `${name}: the key is valid for ${seconds / DAY} days; give it an expiry of ${days} at most`,
      );
  },
};

export const accessClosed: ResourceValidationPolicy = {
  name: "access-not-open",
  description: "No policy of Cloudflare Access lets everybody in.",
  enforcementLevel: "mandatory",
  validateResource: ({ type, props, name }, report) => {
    if (type !== "cloudflare:index/zeroTrustAccessPolicy:ZeroTrustAccessPolicy") return;
    const included = (props["includes"] ?? []) as readonly Readonly<Record<string, unknown>>[];
    const isForAll = props["decision"] === "allow" && included.some(({ everyone }) => everyone);
    if (props["decision"] === "bypass" || isForAll)
      report(
        `${name}: everybody is let in; include a service token, a group or addresses in its place`,
      );
  },
};
