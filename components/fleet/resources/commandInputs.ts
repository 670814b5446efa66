/** Builds the inputs of a host's commands, and decides what diffs and saved plans get to see of them. */

import * as pulumi from "@pulumi/pulumi";
import { shownLine } from "../../../hosts/secrets";
import { phaseText } from "../../host/remoteText";
import { type CommandDecision, describeDrift } from "../conditions/commandDecision";
import { type Runner, type ActivateOptions } from "../run/task";
import { type Call } from "./hostCommands";
import { hasStoredInputs } from "./operations";
import { engineCommand } from "./stackRun";

/** Returns a command's input as JSON: the desired state first, then why the command runs or waits. */
export function stdinOf(spec: object, decision: CommandDecision): string {
  switch (decision.kind) {
    case "in-order":
      return JSON.stringify(spec);
    case "needed": {
      const shown = decision.drift.map((one) => ({
        ...one,
        detail: one.detail?.split("\n").map(shownLine).join("\n"),
      }));
      const drift = describeDrift(shown, hasStoredInputs());
      // The nonce is the key, so that the same drift in a later run is a difference again.
      return JSON.stringify({ ...spec, drift: { [decision.nonce]: drift } });
    }
    case "waiting":
      return JSON.stringify({ ...spec, waiting: decision.why });
  }
}

/** Returns the options that have to be in the input, because the command plugin sends nothing else to the host. */
export function optionsInInput(options: ActivateOptions, runner: Runner): ActivateOptions {
  if (runner.commandRunner !== "plugin") return {};
  // A saved plan fixes the input, although somebody else may apply it later.
  return engineCommand().usesPlan
    ? { ...options, operator: undefined, runStart: undefined, deploy: undefined }
    : options;
}

interface DiffSettings {
  readonly inputs: { readonly update?: string };
  readonly options: Pick<pulumi.ResourceOptions, "ignoreChanges" | "hideDiffs">;
}

/**
 * Returns the inputs and options that make Pulumi update a command only if it has work, and that hide its long `stdin`.
 * @param replacesInputs is true if an older release may have stored secrets in the inputs. They are then overwritten,
 * and no diff shows them.
 */
export function diffSettings(
  { phase, isByPlugin }: Call,
  decision: CommandDecision,
  { showInputs }: Runner,
  replacesInputs: boolean,
): DiffSettings {
  const hasWork = decision.kind === "needed";
  const isOverwritten = replacesInputs && (phase === "prepare" || phase === "activate");
  const printsDiff = pulumi.runtime.isDryRun() && engineCommand().printsDiff === true;
  const isHiddenInPreview = printsDiff && (isOverwritten || (hasWork && !showInputs));
  return {
    // If every difference is hidden, the CLI prints all the old inputs. So a preview, which runs and stores nothing,
    // gets one difference that is visible.
    inputs: isHiddenInPreview
      ? { update: isByPlugin ? phaseText(phase) : "# The plan says what changes." }
      : {},
    options: {
      ignoreChanges: hasWork || isOverwritten ? [] : ["*"],
      ...((isOverwritten || isHiddenInPreview) && { hideDiffs: ["stdin"] }),
    },
  };
}
