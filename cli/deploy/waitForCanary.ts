/**
 * With a full queue, no worker is ever free to be the canary. This drains the workers, and waits until one has finished.
 * Example: w1 and w2 train. w1 finishes first and claims nothing new, so the deploy begins. The stack was not locked
 * meanwhile.
 * Rules: docs/operate/releases.md#running-jobs
 */

import { setTimeout as sleep } from "node:timers/promises";
import { type PendingRequest } from "../../components/features/busy/request";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { hasIdleRhythm } from "../../components/fleet/work/activity";
import { type Facts } from "../../components/host/facts";
import { evaluationsOf, trainingOf } from "../../components/host/facts/jobs";
import { sshConnector } from "../../components/host/sshConnector";
import { describeAge } from "../../components/shared/age";
import { hostList } from "../../components/shared/hostList";
import { interruptibly } from "../shared/restarts/approval";
import { HostSelection, partition, type Reached, runAgent } from "../shared/restarts/hostSelection";
import { INTERRUPTED } from "../shared/restarts/results";
import { NETWORK } from "../shared/stack/mistakes";
import { type Deployed, type Deployment, scopeOf } from "./deployment";
import { tell } from "./lines";
import { waitStep } from "./waitText";

const POLL_SECONDS = 15;
/** A drain is renewed after a third of this time, so it lapses soon after a command that was killed. */
const DRAIN_SECONDS = 180;
/** The last renewal has to last until the run has probed the fleet. */
const HANDOVER_SECONDS = 600;
/** A claimed training may fetch its data for this long before its process starts. */
const FETCH_SECONDS = 600;
const MAX_SECONDS = 86_400;
/** The wait ends after this many probes in a row that no host has answered. */
const MAX_MISSES = 20;

/** Runs the work once one of the hosts is free, and ends the drains in any case. */
export async function afterWaitForCanary(
  names: readonly string[],
  stack: string,
  deployment: Deployment,
  work: () => Promise<Deployed>,
): Promise<Deployed> {
  const selection = HostSelection.open(names, { stack }, NETWORK);
  if (!selection) return { code: 1 };
  const wait = new Wait(selection);
  try {
    const notice =
      "ending the drains, and every host keeps its release and its pending switch; a second Ctrl-C stops at once, and leaves the drains";
    const ending = await interruptibly(notice, (signal) => wait.forFreeHost(signal));
    if (ending === "free") return await work();
    const why = {
      interrupted: "",
      silent: ", because no host answers",
      late: ", because no job has ended in a day",
    };
    tell(`fleet: nothing was deployed${why[ending]}`);
    if (ending === "interrupted") return { code: INTERRUPTED, steps: [waitStep(deployment)] };
    const look: NextStep = {
      advice:
        ending === "silent" ? "To see why the workers do not answer" : "To see whether a job hangs",
      command: commandLine(scopeOf(deployment), "status"),
      effect: "looks",
      urgency: "code",
    };
    return { code: 1, steps: [look, waitStep(deployment)] };
  } finally {
    await wait.end();
  }
}

class Wait {
  /** Says for each drained host when its drain was last renewed. */
  private readonly drained = new Map<string, { readonly one: Reached; readonly at: number }>();
  /** Says since when a host has had no job. */
  private readonly idleSince = new Map<string, number>();

  constructor(private readonly selection: HostSelection) {}

  async forFreeHost(signal: AbortSignal): Promise<"free" | "interrupted" | "silent" | "late"> {
    const { selection } = this;
    const names = selection.chosen.map(({ name }) => name);
    const began = Date.now();
    for (let round = 0, misses = 0; !signal.aborted; round++) {
      const { reached } = partition(selection.chosen, await selection.probe(names));
      // A colleague's run ends the drains that it finds.
      for (const { host, facts } of reached)
        if (facts.hasDrainLease === false) this.drained.delete(host.name);
      // A host that was not drained at the probe may have claimed a job since.
      const free = reached.find((one) => this.drained.has(one.host.name) && this.isFree(one));
      await this.drain(reached, free ? HANDOVER_SECONDS : DRAIN_SECONDS);
      if (free && !signal.aborted) return (tell(`${free.host.name} is free.`), "free");
      misses = reached.length > 0 ? 0 : misses + 1;
      const seconds = (Date.now() - began) / 1000;
      if (misses >= MAX_MISSES) return "silent";
      if (seconds > MAX_SECONDS) return "late";
      if (round % (process.stderr.isTTY ? 20 : 1) === 0)
        tell(`Waiting for a job to end on ${hostList(names, 6)} (${describeAge(seconds)})...`);
      // It rejects only when it is aborted.
      await sleep(POLL_SECONDS * 1000, undefined, { signal }).catch(() => undefined);
    }
    return "interrupted";
  }

  async end(): Promise<void> {
    const hosts = [...this.drained.values()].map(({ one }) => one);
    const ended = await this.send(hosts, { action: "release" });
    const left = hosts.filter((one) => !ended.includes(one)).map(({ host }) => host.name);
    if (left.length > 0)
      tell(`${hostList(left, 6)}: the drain could not be ended, and lapses within ten minutes`);
  }

  private isFree({ host, facts }: Reached): boolean {
    if (isOccupied(facts)) return (this.idleSince.delete(host.name), false);
    const since = this.idleSince.get(host.name) ?? Date.now();
    this.idleSince.set(host.name, since);
    // Only a forwarder counts claims.
    return (
      !facts.paths?.activity || hasIdleRhythm(facts) || Date.now() - since >= FETCH_SECONDS * 1000
    );
  }

  private async drain(hosts: readonly Reached[], seconds: number): Promise<void> {
    const isDue = ({ host }: Reached): boolean =>
      seconds > DRAIN_SECONDS ||
      Date.now() - (this.drained.get(host.name)?.at ?? 0) >= (DRAIN_SECONDS * 1000) / 3;
    for (const one of await this.send(hosts.filter(isDue), { action: "hold", seconds }))
      this.drained.set(one.host.name, { one, at: Date.now() });
  }

  /** Returns the hosts that have carried the request out. */
  private async send(hosts: readonly Reached[], request: PendingRequest): Promise<Reached[]> {
    if (hosts.length === 0) return [];
    const connector = sshConnector(this.selection.settings.probeParallel);
    const results = await Promise.all(
      hosts.map(({ host, facts }) => runAgent(host, facts, "pending", request, connector)),
    ).finally(() => connector.close());
    return hosts.filter((_, index) => {
      const result = results[index];
      return result?.kind === "verdict" && result.verdict.ok;
    });
  }
}

/** A host whose job has ended makes its pending switch first, so that a rejection leaves it on the wanted release. */
function isOccupied(facts: Facts): boolean {
  const isSwitching = ["job", "report", "switching"].includes(facts.pendingSwitch?.state ?? "");
  const jobs = [...trainingOf(facts), ...evaluationsOf(facts)];
  return jobs.length > 0 || isSwitching || facts.release.unfinished === true;
}
