/**
 * Stops a stack with copied settings, which would take a running fleet's tunnels and replace its service token.
 * Example: somebody copies prod's settings for other machines. prod's tunnels have the copy's mark too, but none of its
 * hosts has their tokens, so its run ends with an error that asks for a `p2p:fleetId`.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { copiedSettingsText } from "../../../fleet/membership/owner";
import { ConfigError } from "../../../fleet/resources/config";
import { warn } from "../../../fleet/resources/previewLog";
import { type Owners } from "../owner";

/** @throws ConfigError if connected tunnels have the stack's mark, but are not shown to be its own */
export function refuseCopy({ disputed }: Owners): void {
  if (disputed.length === 0) return;
  const names = disputed.map(({ name }) => name).sort();
  const isSilent = disputed.every(({ runs, servers }) => runs === "unknown" && servers.length > 0);
  const evidence = isSilent
    ? "The hosts of these tunnels have not answered; a run that reaches them can tell whose they are"
    : "These tunnels are connected, but no host that has answered has their tokens";
  const text = `p2p:cloudflare: ${copiedSettingsText("would take access from", names)}. ${evidence}`;
  // A preview often has no access to the hosts.
  if (isSilent && pulumi.runtime.isDryRun()) warn(text);
  else throw new ConfigError(text);
}
