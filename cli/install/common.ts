/** Has what an installation, a rollback and a restart by `fleet install` share: options, endings and the login as root. */

import { type NextStep } from "../../components/fleet/next/nextStep";
import { type Connector } from "../../components/host/connector";
import { withSsh } from "../../components/host/sshConnector";
import { type Surroundings } from "../shared/mac/installSteps";
import { type MacLogin } from "../shared/mac/sendFolder";
import { NOT_UNLOCKED, unlock } from "../shared/mac/unlock";
import { type ForOptions } from "../shared/options/forOption";
import { type InventoryOptions } from "../shared/remote/target";
import { deploysIn } from "../shared/restarts/fleetDeploys";
import { type HostSelection, type Probes } from "../shared/restarts/hostSelection";
import { INTERRUPTED } from "../shared/restarts/results";
import { UsageError } from "../shared/terminal/usageError";

export interface InstallOptions extends InventoryOptions, ForOptions {
  readonly check?: boolean;
  readonly uninstall?: boolean;
  readonly rollback?: boolean;
  readonly restart?: boolean;
  readonly folder?: string;
  readonly force?: boolean;
  readonly allowDowngrade?: boolean;
  readonly claimHosts?: boolean;
  readonly endJobs?: boolean;
  readonly leaveData?: boolean;
}

export interface InstallEnding {
  readonly code: number;
  readonly verdict: string;
  readonly note?: string;
  readonly steps?: readonly NextStep[];
}

export const refused = (name: string, why: string, ...steps: NextStep[]): InstallEnding => ({
  code: 1,
  verdict: `Nothing was changed on ${name}, because ${why}.`,
  steps,
});

export function surroundingsOf(
  selection: HostSelection,
  probes: Probes,
  { stack, file }: InstallOptions,
): Surroundings {
  const { source, repair } = selection.settings;
  const deploys = deploysIn(selection, probes);
  return { scope: { stack, file }, deploys, pinned: source?.commit, hasRepair: repair !== null };
}

export function withRoot(
  host: MacLogin,
  work: (asRoot: Connector) => Promise<InstallEnding>,
): Promise<InstallEnding> {
  return withSsh(async (connector) => {
    const asRoot = await unlock(connector, host);
    if (typeof asRoot !== "string") return work(asRoot);
    if (asRoot === "cancelled" && !process.stdin.isTTY)
      throw new UsageError(`sudo on ${host.name} needs a password`, "run this on a terminal");
    const code = asRoot === "cancelled" ? INTERRUPTED : 1;
    return { code, verdict: `${host.name}: ${NOT_UNLOCKED[asRoot]}` };
  });
}
