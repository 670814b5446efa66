/**
 * Defines the tunnel problems that a recap can report. They have their own file, because the resources are loaded only
 * for a fleet with tunnels.
 */

import { condition } from "../../fleet/conditions/catalogue";
import { fixAsReasonSays, change, ALL_HOSTS, fixThenUp } from "../../fleet/conditions/step";

export const TUNNEL_REFUSED = condition({
  code: "tunnel-refused",
  light: "policy",
  text: "The host gets everything except its tunnel.",
  remedy: "remove the obstacle at Cloudflare that the reason names",
  step: fixAsReasonSays,
});

export const TUNNEL_OPEN = condition({
  code: "tunnel-open",
  light: "red",
  text: "A tunnel's name is open to everybody.",
  remedy: "run fleet up, which puts Access in front of it",
  step: () => change("Put Access in front of the open names, with a run on all hosts", ALL_HOSTS),
});

export const TUNNEL_REFRESHED = condition({
  code: "tunnel-refreshed",
  light: "red",
  text: "A tunnel's token was refreshed at Cloudflare.",
  remedy: "raise p2p:cloudflare.tokenGeneration, and run up",
  step: () => fixThenUp("Raise p2p:cloudflare.tokenGeneration", ALL_HOSTS),
});

export const TUNNEL_UNCHECKED = condition({
  code: "tunnel-unchecked",
  light: "policy",
  scope: "host",
  text: "The host would lose a working Cloudflare token.",
  remedy: "run a complete up once Cloudflare answers, or use --allow-cut-off",
  step: () => fixThenUp("Wait until Cloudflare answers", ALL_HOSTS),
});
