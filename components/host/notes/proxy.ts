import { type Facts } from "../facts";
import { isForeign } from "../machine";
import { type PrepareSpec } from "../spec";
import { abridged, type Note } from "./note";

/** Returns a note for each service that cannot use the host's proxy. */
export function proxyNotes(prepare: PrepareSpec, facts: Facts): Note[] {
  const url = facts.proxy?.url;
  if (!url || prepare.state !== "present") return [];
  const has = (service: string) => prepare.services.some(({ name }) => name === service);
  const notes: Note[] = [];
  if (has("cloudflared") && facts.services["cloudflared"]?.ready !== true)
    notes.push(
      abridged(
        "cloudflared cannot use the host's proxy",
        ": it needs direct connections to Cloudflare's port 7844",
      ),
    );
  if (has("forwarder") && !url.startsWith("http://"))
    notes.push({ text: `the forwarder only uses http:// proxies, so it does not use ${url}` });
  if (isForeign(facts) && facts.tailnet?.online !== true)
    notes.push({ text: "the host's own tailscaled takes its proxy from /etc/default/tailscaled" });
  return notes;
}
