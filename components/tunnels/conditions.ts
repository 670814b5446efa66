/**
 * Defines the tunnel problems that a recap can report. They have their own file, because the resources are loaded only
 * for a fleet with tunnels.
 */

import { condition } from "../fleet/conditions/catalogue";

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
