/**
 * Defines the tunnel problems that a recap can report. They have their own file, because the resources are loaded only
 * for a fleet with tunnels.
 */

import { condition } from "../../fleet/conditions/catalogue";

export const TUNNEL_REFUSED = condition({
  code: "tunnel-refused",
  light: "policy",
  text: "The host gets everything except its tunnel.",
  remedy: "remove the obstacle at Cloudflare that the reason names",
});

export const TUNNEL_OPEN = condition({
  code: "tunnel-open",
  light: "red",
  text: "A tunnel's name is open to everybody.",
  remedy: "run fleet up, which puts Access in front of it",
});

export const TUNNEL_REFRESHED = condition({
  code: "tunnel-refreshed",
  light: "red",
  text: "A tunnel's token was refreshed at Cloudflare.",
  remedy: "raise p2p:cloudflare.tokenGeneration, and run up",
});

export const TUNNEL_UNCHECKED = condition({
  code: "tunnel-unchecked",
  light: "policy",
  scope: "host",
  text: "The host would lose a working Cloudflare token.",
  remedy: "run a complete up once Cloudflare answers, or use --allow-cut-off",
});
