/** Halts a run at a chosen moment, so that another command can come in between. The hosts go on meanwhile. */

import { AsyncLocalStorage } from "node:async_hooks";
import { type PhaseResult } from "../../../../../components/host/connector";
import { type Facts } from "../../../../../components/host/facts";
import { type ActivatePresent } from "../../../../../components/host/spec";
import { fleetMeanwhile } from "../../../../cli/inProcess";
import { type TeamFleet } from "./fleet";
import { type Ended } from "./project";

export interface Moment {
  readonly label: string;
  /** Counts the hosts that the run has begun to switch by then. The first of them is the canary. */
  readonly switches: number;
  readonly when: "before" | "during" | "after";
}

export const MOMENTS: readonly Moment[] = [
  { label: "before any host is prepared", switches: 0, when: "before" },
  ...["the soak", "the second switch", "the third switch"].flatMap((name, index) =>
    (["before", "during", "after"] as const).map((when) => ({
      label: `${when} ${name}`,
      switches: index + 1,
      when,
    })),
  ),
];

/** Runs `npx fleet` in the folder of the command that is halted. */
export async function runMeanwhile(words: readonly string[]): Promise<Ended> {
  const folder = process.cwd();
  const { code, stdout, stderr } = await fleetMeanwhile(words, "", folder, { HOME: folder });
  return { code: code ?? 1, text: stdout + stderr, runs: [] };
}

/**
 * Runs a command, and `other` once the command's run has got to the moment. `other` is told which host is switching.
 * @returns the command's result, and the hosts whose switches it had set off by the end of `other`
 */
export async function duringRun<Result>(
  fleet: TeamFleet,
  moment: Moment,
  other: (switching: string | undefined) => Promise<unknown>,
  command: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly begun: readonly string[] }> {
  const { hosts } = fleet;
  const [runPhase, probe] = [hosts.runPhase.bind(hosts), hosts.probe.bind(hosts)];
  const ofOther = new AsyncLocalStorage<true>();
  const begun: string[] = [];
  let [switches, isOver] = [0, false];
  let halt: Promise<unknown> | undefined;
  let switching: { readonly spec: ActivatePresent; readonly end: () => unknown } | undefined;
  const interrupt = () =>
    (halt = ofOther.run(true, () => other(switching?.spec.node)).finally(() => (isOver = true)));

  hosts.probe = async (targets) => {
    if (!ofOther.getStore()) await halt;
    const found = await probe(targets);
    const own = switching && found.get(switching.spec.node);
    if (switching && own?.class === "ready")
      found.set(own.facts.node, { ...own, facts: inSwitch(own.facts, switching.spec) });
    return found;
  };
  hosts.runPhase = async (connection, phase, stdin) => {
    const spec = JSON.parse(stdin) as ActivatePresent;
    const send = () => runPhase(connection, phase, stdin);
    if (ofOther.getStore()) {
      // The request waits for the host's lock.
      if (spec.node === switching?.spec.node) await switching.end();
      return send();
    }
    if (phase === "activate" && !isOver) begun.push(spec.node);
    const isSwitch =
      phase === "activate" && !fleet.hasJob(spec.node) && !!fleet.commitOn(spec.node);
    const isDue =
      moment.switches === 0 ? phase === "prepare" : isSwitch && ++switches === moment.switches;
    if (halt || !isDue) return (await halt, send());
    if (moment.when === "before") return (await interrupt(), send());

    let answer: Promise<PhaseResult> | undefined;
    const end = (): Promise<PhaseResult> => {
      [switching, fleet.endSwitch] = [undefined, undefined];
      return (answer ??= send());
    };
    if (moment.when === "after") await end();
    else [switching, fleet.endSwitch] = [{ spec, end }, () => void end()];
    await interrupt();
    return end();
  };
  try {
    return { result: await command(), begun };
  } finally {
    Object.assign(hosts, { runPhase, probe });
  }
}

/** The new daemon runs, but the host records its release and its deploy only once it has passed. */
function inSwitch(facts: Facts, { digest, deploy }: ActivatePresent): Facts {
  const commit = deploy?.to.commit ?? "";
  const switching = { digest, commit, otherPackages: false, deploy: deploy ?? null };
  return {
    ...facts,
    release: { ...facts.release, current: digest, unfinished: true, switching },
    source: facts.source && { ...facts.source, commit },
    hasDrainLease: false,
  };
}
