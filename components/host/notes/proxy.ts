import { type Facts } from "../facts";
import { isForeign } from "../machine";
import { type PrepareSpec } from "../spec";

/** Returns a note for each service that cannot use the host's proxy. */
export function proxyNotes(prepare: PrepareSpec, facts: Facts): string[] {
  const url = facts.proxy?.url;
  if (!url || prepare.state !== "present") return [];
  const has = (service: string) => prepare.services.some(({ name }) => name === service);
  const notes: string[] = [];
  if (has("cloudflared") && facts.services["cloudflared"]?.ready !== true)
    notes.push(
      "cloudflared cannot use the host's proxy: it needs direct connections to Cloudflare's port 7844",
    );
  if (has("forwarder") && !url.startsWith("http://"))
    notes.push(`the forwarder only uses http:// proxies, so it does not use ${url}`);
  if (isForeign(facts) && facts.tailnet?.online !== true)
    notes.push("the host's own tailscaled takes its proxy from /etc/default/tailscaled");
  return notes;
}
