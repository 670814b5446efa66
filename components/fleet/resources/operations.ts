/** A fleet in runs other than a plain preview or update: with an update plan, and in `refresh` and `destroy`. */

import * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../commandDecision";
import { type Outputs } from "../record";
import { type Planned } from "./inventory";
import { type FleetOutputs, planOutputs } from "./outputs";
import { unknownValue } from "./sdk";
import { engineCommand } from "./stackRun";

/** `planned` ones follow from the inventory and the probe; the others depend on how the run goes. */
const OUTPUTS: Record<keyof FleetOutputs | "shared", "planned" | "result" | "secret"> = {
  peers: "planned",
  seeds: "planned",
  voters: "planned",
  exposed: "planned",
  plannedVoters: "planned",
  quorum: "result",
  hosts: "result",
  nodeConf: "result",
  p2pDiscovery: "result",
  leftNumbers: "result",
  leader: "result",
  identity: "result",
  writtenBy: "result",
  stateFormat: "result",
  sshHosts: "result",
  privateAddresses: "result",
  copies: "result",
  debt: "result",
  recap: "result",
  report: "result",
  tunnels: "result",
  tailnet: "result",
  guests: "result",
  startKeys: "secret",
  nodeKeys: "secret",
  nodeFolders: "secret",
  shared: "secret",
};

const kindOf = (key: string) => OUTPUTS[key as keyof typeof OUTPUTS] as string | undefined;

const isMakingPlan = (): boolean => pulumi.runtime.isDryRun() && engineCommand().usesPlan;

/** A plan also binds outputs. In the preview that makes one, the results of the run are therefore unknown. */
export function outputsForPlan<Given extends object>(outputs: Given): Given {
  if (!isMakingPlan()) return outputs;
  const entries = Object.entries(outputs).map(([key, value]: [string, unknown]) => [
    key,
    kindOf(key) === "planned" ? value : pulumi.output(unknownValue()),
  ]);
  return Object.fromEntries(entries) as Given;
}

/** A command's input; unknown in a plan if `up` will decide it from another probe. */
export function inputForPlan(
  stdin: pulumi.Input<string>,
  work: CommandDecision,
): pulumi.Input<string> {
  const isUnknown = work.kind === "needed" && work.isTentative === true && isMakingPlan();
  return isUnknown ? pulumi.output(unknownValue() as string) : stdin;
}

/** Whether inputs are those of an update. Other previews show more of the drift than the state should keep. */
export function hasStoredInputs(): boolean {
  return !pulumi.runtime.isDryRun() || engineCommand().usesPlan;
}

/**
 * The outputs of a run that changes nothing.
 * @param last of the fleet's last run
 * @param ofStack the stack's outputs, the only place that has the secret ones
 * @param planned gives the addresses before a first run has finished, because programs build on them
 */
export function keptOutputs(last: Outputs, ofStack: Outputs, planned?: Planned): Outputs {
  const { peers, seeds } = planned
    ? planOutputs(planned.plan, planned.inventory, { nodes: {}, entry: null })
    : {};
  const known: Outputs = { peers, seeds, ...last };
  return Object.fromEntries(
    Object.entries(OUTPUTS).flatMap(([key, kind]) => {
      const value = (kind === "secret" ? ofStack : known)[key];
      return value === undefined ? [] : [[key, kind === "secret" ? pulumi.secret(value) : value]];
    }),
  );
}
