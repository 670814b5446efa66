/** Warns when the fleet comes near Cloudflare's limits. */

import * as pulumi from "@pulumi/pulumi";
import { warn } from "../../../fleet/resources/previewLog";
import { engineCommand } from "../../../fleet/resources/stackRun";
import { applicationsFor, limitWarnings } from "../limits";
import { type TunnelsArgs } from "../runTypes";
import { type CloudflareSurvey, type WantedTunnel } from "../survey";

export function warnOfLimits(
  { settings, plan, previous, tunnels, others }: TunnelsArgs,
  wanted: readonly WantedTunnel[],
  survey: CloudflareSurvey | undefined,
): void {
  const { nodes, entry } = tunnels;
  const elsewhere = others?.tunnels.nodes.size ?? 0;
  const names = nodes.size + elsewhere + (entry ? 1 : 0);
  const hasAccess = settings.access !== null && others?.accessToken === undefined;
  const warnings = limitWarnings({
    nodes: nodes.size,
    elsewhere,
    voters: plan.voters.effective.length,
    hasEntry: entry !== null,
    applications: hasAccess ? applicationsFor(names) : 0,
    serviceTokens: hasAccess ? 1 + (previous?.access?.tokens.length ?? 0) : 0,
    guarded: settings.access ? wanted.map(({ hostname }) => hostname) : [],
    toMake: wanted.filter(({ known }) => known.tunnel === null).length,
    usage: survey?.usage ?? null,
  });
  for (const warning of warnings) warn(`p2p:cloudflare: ${warning}`);
  if (entry && entry.passedOver.length > 0)
    warn(
      `p2p:cloudflare: the entry leads to port ${entry.port}, and ${entry.passedOver.join(", ")} listen elsewhere: they do not serve it`,
    );
}

/**
 * Refuses an update plan in a run with new tunnels. `up` creates them through the API and imports them, so no plan can
 * have their IDs.
 * @throws RunError in an update with a plan, before it has created any
 */
export function refusePlan(): void {
  if (!engineCommand().usesPlan) return;
  const text = "p2p:cloudflare: an update plan cannot create tunnels: run up without a plan once";
  if (!pulumi.runtime.isDryRun()) throw new pulumi.RunError(text);
  warn(text);
}
