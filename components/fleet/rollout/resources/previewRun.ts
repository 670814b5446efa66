/**
 * Stands for a host in a preview: it registers what `up` would register, and takes the results from the forecast.
 * Example: w1's disk is full. Its `prepare` is not run, but counts as failed, so the preview takes w2 as the canary.
 * Rules: components/fleet/rollout/README.md#what-a-preview-predicts
 */

import { type CommandResult } from "../../run/commandResult";
import { type Forecast, prepareFailure } from "../../run/forecast";
import { type ActivateOptions, type TaskResult } from "../../run/task";
import { type RolloutOptions } from "../rolloutOptions";
import { HostRun } from "./hostRun";

export class PreviewRun extends HostRun {
  constructor(
    private readonly forecast: Forecast,
    ...host: ConstructorParameters<typeof HostRun>
  ) {
    super(...host);
  }

  protected override stopsActivation(prepare: CommandResult): boolean {
    const verdict = prepareFailure(this.task);
    return super.stopsActivation(verdict ? { kind: "verdict", verdict } : prepare);
  }

  override async activate(options: ActivateOptions): Promise<CommandResult> {
    await this.postpone(this.task.activate.decision, options);
    const { result } = this;
    if (result?.activateDecision.kind !== "needed") return result?.activate ?? { kind: "not run" };
    const activate = {
      kind: "verdict",
      verdict: this.forecast.activate(this.task, options),
    } as const;
    this.result = { ...result, activate };
    return activate;
  }

  /** Returns the result for the recap. Only what fails or waits has a verdict in it, because nothing has been done. */
  get planned(): TaskResult | undefined {
    const { result } = this;
    if (!result) return undefined;
    const failure = result.prepare.kind === "not run" && prepareFailure(this.task);
    const isDone = result.activate.kind === "verdict" && result.activate.verdict.outcome === "ok";
    return {
      ...result,
      ...(failure ? { prepare: { kind: "verdict", verdict: failure } } : {}),
      ...(isDone ? { activate: { kind: "not run" } } : {}),
    };
  }
}

/** Returns the options for a preview, which never waits: no host changes in it, so waiting could change nothing. */
export function previewOptions(options: RolloutOptions, forecast: Forecast): RolloutOptions {
  return {
    ...options,
    settings: { ...options.settings, drainSeconds: 0 },
    voterReturnMilliseconds: 0,
    probe: (names) => Promise.resolve(forecast.probe(names)),
  };
}
