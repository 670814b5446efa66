/** The folder from which a team installs a self-managed node: the same specification that a run sends to a host. Pure. */

import { posix } from "node:path";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type HostGoal } from "../../fleet/run/goals";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { packAgent } from "../../host/agent";
import { carriedValues } from "../../host/carried";
import { canonicalJson, sha256, shortDigest } from "../../host/digest";
import { type Deploy, forFlag } from "../../host/facts/deploys";
import { LAUNCHD_LABEL, SERVICE, supportName } from "../../host/names";
import { installCommands, phaseText } from "../../host/remoteText";
import { listPythonFiles, readSource } from "../../host/sources";
import { type ActivatePresent, type PreparePresent } from "../../host/spec";
import { THIS_VERSION } from "../../shared/version";
import { FLEET_DIGITS } from "./heldFolder";
import { type FolderFile, MANIFEST, type NodeFolder } from "./packedFolder";
import { renderReadme } from "./readme";

/** @param firstMade returns the start of the run that first made the folder with this digest */
export function renderFolder(
  host: DeployHostPlan,
  goal: Pick<HostGoal, "prepare" | "activate" | "secrets" | "contents">,
  { tailnet, logins = [] }: Pick<FleetSettings, "tailnet" | "logins">,
  context: FolderContext = { hosts: [], storagePaths: [] },
  firstMade?: (digest: string) => string | undefined,
): NodeFolder {
  const { prepare, activate } = goal;
  if (prepare.state !== "present" || activate.state !== "present")
    throw new Error(`${host.name} has no folder, because it is leaving`);
  const secretFiles = goal.secrets?.files ?? [];
  const secrets = secretFiles.map(({ path, digest, owner }) => ({ path, digest, owner }));
  // Without the agent and the installer: as on a managed host, a newer one alone changes nothing.
  // A new agent alone needs no installation, but a new guard does.
  const guard = ["data", "kill"].map((name) =>
    readSource(`payload/agent/guards/${name}_guard_hook.py`),
  );
  // Neither does a new name of the stack.
  const installed = { prepare: { ...prepare, stack: undefined }, secrets, guard };
  const withoutCode = { ...installed.prepare, source: undefined, python: undefined };
  const fleetPart = {
    ...installed,
    prepare: withoutCode,
    carried: carriedValues(activate.release),
  };
  const digest =
    shortDigest(fleetPart).slice(0, FLEET_DIGITS) +
    shortDigest({ ...installed, activate }).slice(FLEET_DIGITS);
  const agent = packAgent();
  const files: Record<string, FolderFile> = {
    "install.sh": { text: readSource("payload/install/install.sh"), mode: "0755" },
    "README.txt": plain(renderReadme(host, prepare, tailnet !== null)),
    ".gitignore": plain("# This folder contains secrets.\n*\n"),
    "installer/agent.packed": plain(agent.packed),
  };
  for (const name of listPythonFiles("payload/install"))
    files[`installer/${name}`] = plain(readSource(`payload/install/${name}`));
  for (const [name, text] of serviceFiles(prepare, activate))
    files[`services/${name}`] = plain(text);
  for (const file of [...prepare.files, ...activate.release.files]) {
    const text = "text" in file ? file.text : goal.contents.get(file.digest);
    if (text === undefined) throw new Error(`${host.name}: no part brings ${file.path}`);
    files[posix.join("files", file.path)] = plain(text);
  }
  for (const { path, content } of secretFiles)
    files[posix.join("secrets", path)] = { text: content, mode: "0600" };
  // Only the installer's downloads need them, so they are not installed.
  files["secrets/logins.json"] = { text: `${JSON.stringify(logins)}\n`, mode: "0600" };
  const manifest = {
    node: host.name,
    writtenBy: THIS_VERSION,
    digest,
    agent: agent.digest,
    prepare,
    activate,
    secrets,
    ...context,
    // An installation counts for the run that has made its folder.
    runStart: firstMade?.(digest),
    commands: { ...installCommands(), rollback: phaseText("rollback") },
    checksums: Object.fromEntries(
      Object.entries(files).map(([path, { text }]) => [path, sha256(text)]),
    ),
  };
  // It has checksums of the secrets.
  files[MANIFEST] = { text: `${JSON.stringify(manifest, null, 2)}\n`, mode: "0600" };
  return { digest, files };
}

/** Names the deploy that the installer records. That is known only after the rollout, and is no part of the digest. */
export function withDeploy(folder: NodeFolder, deploy: Deploy | undefined): NodeFolder {
  const file = folder.files[MANIFEST];
  if (!deploy || !file) return folder;
  // The keys are sorted, so that the next run makes the same text from the hosts' records.
  const manifest = JSON.parse(file.text) as Pick<FolderContext, "wayBack">;
  const added = {
    deploy: JSON.parse(canonicalJson(deploy)) as unknown,
    wayBack: manifest.wayBack?.replace(" --stack", `${forFlag(deploy.id)} --stack`),
  };
  const text = `${JSON.stringify({ ...manifest, ...added }, null, 2)}\n`;
  return { ...folder, files: { ...folder.files, [MANIFEST]: { ...file, text } } };
}

/** Returns the names and texts of the units, programs or launchd jobs. */
function serviceFiles(prepare: PreparePresent, { release }: ActivatePresent): [string, string][] {
  const isLaunchd = prepare.manager === "launchd";
  const extension = isLaunchd ? "plist" : prepare.manager === "systemd" ? "service" : "conf";
  const nameOf = (name: string) => (isLaunchd ? `com.ringrift.p2p-${name}` : supportName(name));
  return [
    [`${isLaunchd ? LAUNCHD_LABEL : SERVICE}.${extension}`, release.service],
    ...[...prepare.services, ...(release.services ?? [])].map(
      ({ name, service }): [string, string] => [`${nameOf(name)}.${extension}`, service],
    ),
  ];
}

function plain(text: string): FolderFile {
  return { text, mode: "0644" };
}

export interface FolderContext {
  /** The leader's queue has to know these hosts. */
  readonly hosts: readonly string[];
  readonly storagePaths: readonly string[];
  /** The installer refuses a machine that records another stack than these. @default it checks none */
  readonly stacks?: readonly string[] | undefined;
  /** The installer does not check that a leader gives work. */
  readonly skipsChecks?: true;
  /** Says what to do if it does not. */
  readonly wayBack?: string;
  /** Identifies the stack's inventory, if the controller has it at the path of the daemon's copy. */
  readonly stackInventory?: { readonly machine: string; readonly inode: string };
}
