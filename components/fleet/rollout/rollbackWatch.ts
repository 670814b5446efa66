/** Notices a `fleet rollback` while a run waits for jobs. That may take a day, and a rollback needs no lock. */

import { trainingOf } from "../../host/facts/jobs";
import { type ProbeAgain } from "../../host/probe/types";
import { bringsNewCode } from "../../host/restart";
import { type Task } from "../run/task";
import { rollbacksOn } from "./verdictSources";

/** This many hosts are asked, because a rollback may miss some. */
const WITNESSES = 5;
/** All waiting hosts share one look for this many milliseconds. */
const VALID_MS = 15_000;

const hasRelease = ({ facts, activate: { spec } }: Task): boolean =>
  spec.state === "present" && facts?.release.good === spec.digest && !bringsNewCode(spec, facts);

export class RollbackWatch {
  /** Names a host that was rolled back since the run began, once a look has found one. */
  foundOn: string | undefined;
  private last: { readonly at: number; readonly done: Promise<void> } | undefined;

  constructor(
    private readonly tasks: readonly Task[],
    /** The run adds each host that gets its release. */
    private readonly switched: ReadonlySet<string>,
    private readonly probe: ProbeAgain,
  ) {}

  look(): Promise<void> {
    const at = performance.now();
    if (!this.last || at - this.last.at > VALID_MS) this.last = { at, done: this.ask() };
    return this.last.done;
  }

  private async ask(): Promise<void> {
    // A rollback leaves out the hosts that train, and those without a previous release.
    const witnesses = this.tasks
      .filter((task) =>
        this.switched.has(task.name)
          ? task.facts?.release.good
          : hasRelease(task) && task.facts?.release.previous,
      )
      .sort((a, b) => trainingOf(a.facts).length - trainingOf(b.facts).length)
      .slice(0, WITNESSES);
    if (witnesses.length === 0) return;
    const found = await this.probe(witnesses.map(({ name }) => name));
    this.foundOn ??= witnesses.find(({ name, facts }) =>
      rollbacksOn([found.get(name)]).some((at) => !rollbacksOn([facts]).includes(at)),
    )?.name;
  }
}
