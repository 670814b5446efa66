/** A running fleet of two voters and a bare container, each with its tunnel. */

import { TunnelLab } from "./tunnelLab";

export const ZONE = "fleet.example";
export const NODES = ["c2", "h1", "h2"];
export const VOTERS = ["h1", "h2"];
export const NOTHING = /Resources:\n\s+\d+ unchanged\n/;
export const url = (name: string): string => `https://${name}.${ZONE}/health`;

export const bootTunnelLab = (paths = true): Promise<TunnelLab> =>
  TunnelLab.up({ hosts: NODES, voters: VOTERS }, paths);

/** Runs the first `up`, and gives the voters the test client. */
export async function startTunnels(lab: TunnelLab): Promise<void> {
  lab.fleet.environment = { LAB_CLOUDFLARE_BACKOFF_MS: "20" };
  await lab.fleet.mustUp();
  await Promise.all(VOTERS.map((host) => lab.installClient(host)));
}

export async function isSettled(lab: TunnelLab): Promise<boolean> {
  const { code, stdout } = await lab.fleet.pulumi("preview", "--expect-no-changes");
  return code === 0 && NOTHING.test(stdout);
}
