/** Runs `fleet install`. */

import { runInstaller } from "../../components/features/selfManaged/installer";
import { type NodeFolder } from "../../components/features/selfManaged/packedFolder";
import { factsIn } from "../../components/fleet/commandDecision";
import { factsOf } from "../../components/fleet/commandDecision";
import { type Connector } from "../../components/host/connector";
import { withSsh } from "../../components/host/sshConnector";
import { lockedFacts } from "../../components/host/sudoPassword";
import { hostList } from "../../components/shared/hostList";
import { clean } from "../../components/shared/untrusted";
import { type ForOptions } from "../forOption";
import { readFolder } from "../nodeFolder";
import { deploysIn, refuseIfOvertaken } from "../operate/fleetDeploys";
import { HostSelection, partition } from "../operate/hostSelection";
import { INTERRUPTED, tell } from "../operate/results";
import { moveOf } from "../operate/rollbackPlan";
import { stepByName } from "../operate/rollbackSteps";
import { findTarget, type InventoryOptions, type Target } from "../remote/target";
import { stackFlagOf } from "../stack/flag";
import { readOutputs } from "../stack/outputs";
import { UsageError } from "../usageError";
import { commitIn, hostsLeftBehind, whyTakenBack } from "./code";
import { disarmWorkers } from "./disarm";
import { rollBackMac } from "./rollback";
import { releaseOn, surveyAll } from "./turn";
import { NOT_UNLOCKED, unlock } from "./unlock";

export interface InstallOptions extends InventoryOptions, ForOptions {
  readonly check?: boolean;
  readonly uninstall?: boolean;
  readonly rollback?: boolean;
  readonly folder?: string;
  readonly force?: boolean;
  readonly allowDowngrade?: boolean;
  readonly endJobs?: boolean;
}

type Login = Pick<Target, "name" | "connection">;

const NO_LOGIN = 255;

/** Returns the exit code. */
export async function install(name: string, options: InstallOptions): Promise<number> {
  const target = findTarget(name, options);
  if (!target) return 1;
  if (options.rollback) return rollBack(name, options);
  const outputs = readOutputs({ stack: options.stack });
  const folder = readFolder(name, { stack: options.stack });
  const { check, uninstall, force, endJobs, allowDowngrade } = options;
  if ((options.folder ?? folder.digest) !== folder.digest) {
    tell(
      name,
      "nothing was changed, because the stack has another folder by now; run fleet deploy again",
    );
    return 1;
  }
  const isOverruled = force && options.folder === undefined;
  const selection =
    check || uninstall || isOverruled ? undefined : HostSelection.open([name], options);
  const probes = selection && (await surveyAll(selection));
  const facts = probes && factsIn(probes);
  const why = facts && whyTakenBack({ folder, outputs, plan: selection.plan, facts });
  if (why !== undefined) {
    tell(name, `nothing was changed, because ${why}`);
    tell(name, "make a new folder with fleet deploy or fleet up, or use --force without --folder");
    return 1;
  }
  const given = { check, uninstall, force, "end-jobs": endJobs, "allow-downgrade": allowDowngrade };
  const flags = Object.entries(given).flatMap(([flag, isSet]) => (isSet ? [`--${flag}`] : []));
  const [mac] = selection?.chosen ?? [];
  const before = factsOf(probes?.get(name)) ?? lockedFacts(probes?.get(name));
  const isNewCommit = before?.release.goodCommit !== commitIn(folder);
  const code = await withRoot(target, (asRoot) => sendFolder(asRoot, target, folder, flags));
  const after = code === 1 && mac && isNewCommit ? await releaseOn(mac) : undefined;
  if (selection && after?.goodCommit === commitIn(folder))
    await disarmWorkers(selection, name, folder, outputs);
  const behind =
    code === 0 && facts
      ? hostsLeftBehind({ folder, outputs, plan: selection.plan, facts }).filter(
          (one) => one !== name,
        )
      : [];
  if (behind.length > 0)
    process.stdout.write(
      `${hostList(behind, 6)}: runs other code, and will not switch by itself. To update: ${upCommand(options)}\n`,
    );
  return code;
}

const upCommand = (options: InstallOptions): string => `npx fleet up${stackFlagOf(options)}`;

/** Runs the installer, prints what it has said, and returns the exit code of `fleet install`. */
export async function sendFolder(
  asRoot: Connector,
  { name, connection }: Login,
  folder: NodeFolder,
  flags: readonly string[],
): Promise<number> {
  tell(name, "running the installer, which may take minutes");
  const result = await runInstaller(asRoot, connection, folder, flags);
  if (!result.ok) {
    tell(name, result.reason);
    return NO_LOGIN;
  }
  process.stdout.write(clean(result.stdout));
  process.stderr.write(clean(result.stderr));
  return result.code === 0 ? 0 : 1;
}

/** Needs no folder, so that the way back is open without the stack's state. */
async function rollBack(name: string, options: InstallOptions): Promise<number> {
  const selection = HostSelection.open([name], options, ["healthSeconds"]);
  const [host] = selection?.chosen ?? [];
  if (!selection || !host) return 1;
  if (!host.byInstaller)
    throw new UsageError(
      `${name} does not have p2p_managed: installer`,
      `npx fleet rollback ${name}`,
    );
  // The other hosts know of the deploys and rollbacks that the Mac has missed.
  const probes = await surveyAll(selection);
  const facts = factsOf(probes.get(name)) ?? lockedFacts(probes.get(name));
  if (!facts) {
    for (const { detail } of partition([host], probes).unusable) tell(name, detail);
    return NO_LOGIN;
  }
  const deploys = deploysIn(selection, probes);
  refuseIfOvertaken(deploys, options, true);
  const [move, step] = [moveOf(facts), stepByName(facts, deploys.on(name))];
  const isOvertaken = options.for !== undefined && deploys.keepsLaterDeploy(name, options.for);
  const why = isOvertaken ? "it has a later deploy" : move && step.kind === "refuse" && step.why;
  if (why) {
    tell(name, `nothing was changed, because ${why}`);
    return 1;
  }
  const pinned = selection.settings.source?.commit;
  const agrees = move?.to.commit === pinned && move?.from.commit !== pinned;
  const next = agrees
    ? `The stack's file agrees with the rollback. To renew the folder: ${upCommand(options)}`
    : "The next run renews it; restore the stack's commit and settings before that.";
  return withRoot(host, async (asRoot) => {
    const { outcome, detail } = await rollBackMac(selection, { host, facts }, asRoot, options);
    tell(name, detail);
    if (outcome === "done") process.stdout.write(`Its folder in the stack is unchanged. ${next}\n`);
    return outcome === "done" ? 0 : 1;
  });
}

function withRoot(host: Login, work: (asRoot: Connector) => Promise<number>): Promise<number> {
  return withSsh(async (connector) => {
    const asRoot = await unlock(connector, host);
    if (typeof asRoot !== "string") return work(asRoot);
    if (asRoot === "cancelled" && !process.stdin.isTTY)
      throw new UsageError(`sudo on ${host.name} needs a password`, "run this on a terminal");
    tell(host.name, NOT_UNLOCKED[asRoot]);
    return asRoot === "cancelled" ? INTERRUPTED : 1;
  });
}
