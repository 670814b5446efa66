/** Runs `fleet deploy`: finds the commit, previews it, asks, pins it, runs `up`, and goes back if no host runs it. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { splitPatterns } from "../../components/fleet/limit";
import { type RunRecap } from "../../components/fleet/report/commits";
import { canAsk, confirm } from "../confirm";
import { applyLimit, type LimitOptions } from "../limitOption";
import { interruptibly } from "../operate/approval";
import { INTERRUPTED } from "../operate/results";
import { runProgram } from "../runProgram";
import { askIfLocked } from "../secrets/session";
import { stackForPulumi } from "../stack/choice";
import { loadStackContext } from "../stack/settings";
import { tableWidth } from "../terminal";
import { UsageError } from "../usageError";
import { type Deployment, type Ending, hostsOn, unaskedChanges } from "./deployment";
import { renderPlan } from "./planText";
import { renderEnding } from "./recapText";
import { findTarget } from "./repository";
import { readPin, repositoryOf, withCommit, writeCommit } from "./sourcePin";

export interface DeployOptions extends LimitOptions {
  readonly stack?: string;
  readonly yes?: boolean;
}

const tell = (text: string): void => void process.stderr.write(`${text}\n`);

/** Deploys the ref, and returns the exit code. */
export async function deploy(ref: string | undefined, options: DeployOptions): Promise<number> {
  applyLimit(options);
  const stack = options.stack ?? stackForPulumi().name;
  if (stack === undefined)
    throw new UsageError("no stack is chosen", "run this in your project's folder, with --stack");
  const pin = readPin(stack);
  const { settings } = loadStackContext(undefined, { stack }, "all");
  const limit = process.env["P2P_LIMIT"];
  const deployment: Deployment = {
    target: await findTarget(await repositoryOf(stack), ref, pin.commit),
    pinned: pin.commit,
    file: pin.file,
    stackFlag: options.stack === undefined ? "" : ` --stack ${options.stack}`,
    limit: limit === undefined ? null : splitPatterns(limit),
    hasRepair: settings.repair !== null,
    hasOtherStacks: settings.shard !== null,
  };
  const { commit } = deployment.target;

  tell(`Previewing ${commit.slice(0, 7)} on the hosts...`);
  const plan = await preview(stack, pin.file, withCommit(pin, commit));
  if (plan === undefined) {
    tell("fleet: the preview has failed; nothing was changed");
    return 1;
  }
  if (plan.wanted !== commit)
    throw new UsageError(
      `the program does not take its commit from p2p:source in ${pin.file}; nothing was changed`,
      "pass Fleet.stackSettings() to the fleet: docs/reference/component.md",
    );
  process.stdout.write(renderPlan(deployment, plan, tableWidth()));
  const asks = !options.yes && canAsk();
  if (!options.yes && !(asks && (await confirm(`Deploy ${commit.slice(0, 7)}?`)))) {
    tell(`fleet: nothing was changed${asks ? "" : "; --yes carries out the plan"}`);
    return 1;
  }

  return interruptibly("hosts that have begun finish, and no other begins", async (signal) => {
    writeCommit(pin, commit);
    const args = upArguments(stack, `fleet deploy ${commit.slice(0, 7)}`);
    const { code, result } = await runProgram("up", args, { showsRecap: false });
    const ending = await settle(stack, deployment, result, signal);
    process.stdout.write(`\n${renderEnding(deployment, ending, tableWidth())}`);
    if (signal.aborted) return INTERRUPTED;
    return code === 0 && ending.pin === "new" && hostsOn(commit, result).length > 0 ? 0 : 1;
  });
}

const upArguments = (stack: string, message: string): string[] => [
  "--stack",
  stack,
  "--yes",
  "--skip-preview",
  "--message",
  message,
];

/**
 * Puts the old pin back if no host runs the new commit. The run has confirmed the new pin for `fleet repair`, so
 * another `up` has to confirm the old one.
 * @param recap undefined if the run has not finished
 */
async function settle(
  stack: string,
  deployment: Deployment,
  recap: RunRecap | undefined,
  signal: AbortSignal,
): Promise<Ending> {
  const { target, pinned } = deployment;
  const isAborted = (): boolean => signal.aborted;
  if (isAborted()) return { pin: "undecided" };
  if (recap && (target.commit === pinned || hostsOn(target.commit, recap).length > 0))
    return { pin: "new", result: recap };
  if (target.commit === pinned) return { pin: "undecided" };

  tell(`Checking whether a host runs ${target.commit.slice(0, 7)}...`);
  // Only a run on all hosts confirms.
  delete process.env["P2P_LIMIT"];
  // Pulumi may have written the file too.
  const pin = readPin(stack);
  const now = await preview(stack, pin.file, withCommit(pin, pinned));
  if (isAborted() || !(now ?? recap)) return { pin: "undecided" };
  // A host whose session was lost finishes by itself.
  if (hostsOn(target.commit, now).length > 0)
    return recap
      ? { pin: "new", result: { ...recap, commits: now?.commits } }
      : { pin: "undecided" };
  writeCommit(pin, pinned);
  // A run that has not finished has confirmed nothing.
  if (!recap) return { pin: "old", result: recap, unconfirmed: null };

  const changed = now && unaskedChanges(deployment, now);
  if (!changed) return { pin: "old", result: recap, unconfirmed: "its preview has failed" };
  if (changed.length > 0) return { pin: "old", result: recap, unconfirmed: changed };
  tell(`Confirming ${pinned.slice(0, 7)} again...`);
  const args = upArguments(stack, `fleet deploy: back to ${pinned.slice(0, 7)}`);
  const isConfirmed = (await quietly("up", args)) !== undefined && !isAborted();
  return { pin: "old", result: recap, unconfirmed: isConfirmed ? null : "its up has not finished" };
}

/** Previews the stack with other settings, so that its own file stays as it is until the user agrees. */
async function preview(stack: string, file: string, text: string): Promise<RunRecap | undefined> {
  const folder = mkdtempSync(join(tmpdir(), "fleet-deploy-"));
  const copy = join(folder, basename(file));
  try {
    writeFileSync(copy, text);
    return await quietly("preview", ["--stack", stack, "--config-file", copy]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Runs Pulumi and returns the recap. Pulumi's output is shown only if the run does not finish. */
async function quietly(verb: "up" | "preview", args: string[]): Promise<RunRecap | undefined> {
  const chunks: Buffer[] = [];
  const { code, result } = await runProgram(verb, [...args, "--non-interactive"], {
    showsRecap: false,
    collect: (text) => chunks.push(text),
  });
  if (result && (code === 0 || result.light === "red")) return result;
  const output = Buffer.concat(chunks).toString();
  if (await askIfLocked(output)) return quietly(verb, args);
  process.stderr.write(output);
  if (code === 0)
    throw new UsageError(
      "the stack does not have exactly one fleet",
      "set p2p:source.commit by hand, and run fleet up",
    );
  return undefined;
}
