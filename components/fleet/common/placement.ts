/** Finds a fleet in the state of its stack: its component, its resources and its last outputs. Pure. */

import { FLEET_TYPE, type FleetRecord, nameInUrn, type Outputs, recordIn } from "./record";

/** Has each resource's type and outputs, by URN. */
export type StackResources = Readonly<
  Record<string, { readonly type: string; readonly outputs?: Record<string, unknown> }>
>;

/** Name of the fleet that `require("p2p-fleet")()` makes. */
export const PROGRAM_FLEET = "fleet";

export interface Applicant {
  readonly name: string;
  /** The names in the fleet's `aliases`. */
  readonly formerNames: readonly string[];
  /** The inventory's hosts; undefined in a preview that does not know them. */
  readonly hosts: readonly string[] | undefined;
  /** Names of the program's other fleets, former ones included. */
  readonly others: readonly string[];
  /** True if the package's function makes this fleet. */
  readonly isProgram: boolean;
  /** The program also calls the function. */
  readonly isBesideProgram: boolean;
}

export interface Placement extends Omit<FleetRecord, "version"> {
  /** URN of its component in the state, if that has a record. */
  readonly urn?: string;
  /** It has resources, but no run has recorded what it knew. */
  readonly lacksRecord: boolean;
}

interface Recorded {
  readonly urn: string;
  readonly name: string;
  readonly record: FleetRecord;
}

/**
 * Finds the fleet's earlier record and its prefix, or gives a new fleet a free prefix.
 * @param selfReference name of the stack's reference to itself
 * @throws Error if the fleet would start afresh on hosts of which the stack has a record under another name
 */
export function placeFleet(
  state: StackResources,
  applicant: Applicant,
  selfReference: string,
): Placement {
  const recorded = recordedFleets(state);
  const named = (name: string) => recorded.find((one) => one.name === name);
  const own =
    [applicant.name, ...applicant.formerNames].map(named).find(Boolean) ??
    predecessor(recorded, applicant);
  if (own) return { ...own.record, urn: own.urn, lacksRecord: false };

  const isTaken = (prefix: string) => recorded.some(({ record }) => record.prefix === prefix);
  const has = (prefix: string) => Object.keys(resourcesOf(state, prefix)).length > 0;
  if (!isTaken("") && has("")) {
    const outputs = stackOutputs(state);
    if (takesOver(applicant, [...hostsIn(outputs), ...hostsWithCommands(state)]))
      return {
        prefix: "",
        outputs,
        hasSelfReference: Object.keys(state).some((urn) =>
          urn.endsWith(`::pulumi:pulumi:StackReference::${selfReference}`),
        ),
        lacksRecord: !("hosts" in outputs),
      };
  }
  let prefix = applicant.isProgram && !isTaken("") ? "" : `${applicant.name}/`;
  // A fleet that was renamed keeps its prefix.
  for (let number = 2; isTaken(prefix); number++) prefix = `${applicant.name}~${number}/`;
  return { prefix, outputs: {}, hasSelfReference: false, lacksRecord: has(prefix) };
}

function recordedFleets(state: StackResources): Recorded[] {
  return Object.entries(state).flatMap(([urn, { type, outputs }]) => {
    const name = nameInUrn(urn);
    const record = type === FLEET_TYPE ? recordIn(name, outputs) : undefined;
    return record ? [{ urn, name, record }] : [];
  });
}

/** Returns the fleet of the package's function, if the program makes a component with its hosts in its place. */
function predecessor(recorded: readonly Recorded[], applicant: Applicant): Recorded | undefined {
  const left = recorded.filter(({ name }) => !applicant.others.includes(name));
  const shared = ({ record }: Recorded) => common(applicant, hostsIn(record.outputs));
  const ofFunction = left.find(({ name, record }) => name === PROGRAM_FLEET && !record.prefix);
  if (ofFunction && shared(ofFunction).length > 0) return ofFunction;
  const renamed = applicant.hosts && left.find((one) => shared(one).length > 0);
  if (!renamed) return undefined;
  throw new Error(
    `the fleet ${applicant.name} is new in this stack, but its host ${shared(renamed)[0]} belongs to the fleet ${renamed.name}, which the program does not make. ` +
      `Nothing was changed. If you renamed it, give new Fleet the option aliases: [{ name: "${renamed.name}" }]; if you keep both, make ${renamed.name} first`,
  );
}

/** Returns whether the resources of a version without the component are this fleet's. */
function takesOver(applicant: Applicant, hosts: readonly string[]): boolean {
  if (applicant.isProgram) return true;
  if (applicant.isBesideProgram) return false;
  if (common(applicant, hosts).length > 0) return true;
  if (applicant.others.length > 0) return false;
  if (hosts.length === 0) return true;
  throw new Error(
    `this stack has a fleet of an earlier version, with the host ${hosts[0]}, and the fleet ${applicant.name} has none of its hosts. ` +
      "Nothing was changed. Run up once with the stack's present inventory, and change it afterwards",
  );
}

const common = (applicant: Applicant, hosts: readonly string[]): readonly string[] =>
  hosts.filter((host) => applicant.hosts?.includes(host) ?? true);

const hostsIn = (outputs: Outputs): string[] => Object.keys(outputs["hosts"] ?? {});

function hostsWithCommands(state: StackResources): string[] {
  return Object.keys(resourcesOf(state, "")).flatMap(
    (urn) => /^(.+)-prepare$/.exec(nameInUrn(urn))?.[1] ?? [],
  );
}

export function stackOutputs(state: StackResources): Outputs {
  return Object.values(state).find(({ type }) => type === "pulumi:pulumi:Stack")?.outputs ?? {};
}

/**
 * Returns the part of a URN that does not depend on where the fleet is: the types below its component, and the name.
 */
export function pathInFleet(urn: string): string {
  const types = (urn.split("::")[2] ?? "").split("$");
  return `${types.slice(types.lastIndexOf(FLEET_TYPE) + 1).join("$")}::${nameInUrn(urn)}`;
}

/** Matches our components with their children, and Cloudflare's objects that are leaving the state. */
const OURS = /^p2p:components:|^cloudflare:[^$]*::([^/]*\/)?forgotten /;

/** Returns the resources of the fleet with this prefix, below its component or from before there was one. */
export function resourcesOf(state: StackResources, prefix: string): StackResources {
  return Object.fromEntries(
    Object.entries(state).filter(([urn]) => {
      const name = nameInUrn(urn);
      return OURS.test(pathInFleet(urn)) && name.slice(0, name.indexOf("/") + 1) === prefix;
    }),
  );
}

/** Returns whether the state has resources besides fleets, providers and references to stacks. */
export function hasOtherResources(state: StackResources): boolean {
  return Object.entries(state).some(
    ([urn, { type }]) =>
      !type.startsWith("pulumi:") && type !== FLEET_TYPE && !OURS.test(pathInFleet(urn)),
  );
}
