/** Creates the stack if asked to, and sets its missing random secrets. A new stack also gets API credentials. */

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import * as z from "zod";
import { hasCertificates, previousRun } from "../../components/fleet/run/previousRun";
import { settingsOutsideConfig } from "../../components/fleet/settings/fileMistakes";
import { missingIdentitySecret } from "../../components/fleet/settings/identitySecret";
import { parseYaml } from "../../components/shared/pulumiFiles/projectFile";
import { formatFinding } from "../../hosts/finding";
import { stackForPulumi } from "../shared/stack/choice";
import { hasEnvironment, readOwnFiles, requireEnvironment } from "../shared/stack/files";
import { recordedOutputs } from "../shared/stack/fleetOutputs";
import { findStack, namesakesOf } from "../shared/stack/name";
import { parsePulumi } from "../shared/stack/pulumi";
import { needsOf } from "../shared/stack/secretNeeds";
import { PulumiSession } from "../shared/stack/session";
import { exportStateWith } from "../shared/stack/state";
import { askPassword, canAsk } from "../shared/terminal/confirm";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { missingCredentials } from "./credentials";

export interface SecretsOptions {
  readonly stack?: string;
  readonly createStack?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

const configList = z.record(z.string(), z.object({ value: z.string().default("[secret]") }));

export async function runSecrets(options: SecretsOptions): Promise<void> {
  const stack = options.stack ?? stackForPulumi().name;
  if (stack === undefined)
    throw new UsageError("no stack is chosen", "run this in your project's folder, with --stack");
  const { file, values: inFile } = readOwnFiles(stack);
  const text = readFileSync(file, "utf8");
  // Pulumi drops such lines when it writes the file.
  const [stray] = settingsOutsideConfig(text, file);
  if (stray) throw new UsageError(formatFinding(stray), stray.hint ?? undefined);

  const pulumi = new PulumiSession(!/^encryptionsalt:/m.test(text));
  const stacks = await pulumi.stacks(stack);
  const found = findStack(stacks, stack);
  const [namesake] = namesakesOf(stacks, stack);
  const missing = `the backend that you are logged in to has no stack ${stack}`;
  // Both would use the same settings file, and so the same hosts.
  if (!found && namesake !== undefined && !(options.createStack && stack.includes("/")))
    throw new UsageError(
      `${missing}, but ${namesake}`,
      `use --stack ${namesake}; to create another one, name it as ORGANIZATION/NAME`,
    );
  if (!found && !options.createStack) throw new UsageError(missing, "--create-stack creates it");

  const say = (verb: string, what: string): void => {
    if (!options.json) process.stdout.write(`${verb.padEnd(8)}${what}\n`);
  };
  const change = async (what: string, args: readonly string[], input?: string): Promise<void> => {
    if (!options.dryRun) await pulumi.run([...args, "--stack", stack], input);
    say(options.dryRun ? "missing" : args[0] === "stack" ? "created" : "set", what);
  };
  if (!found) await change(`stack ${stack}`, ["stack", "init"]);
  // Pulumi opens an environment only for a stack that exists.
  const isKnown = found !== undefined || (hasEnvironment(stack) && !options.dryRun);
  if (!isKnown && hasEnvironment(stack))
    process.stderr.write("warning: secrets in the stack's ESC environment are not counted yet\n");
  const { values, keys } = isKnown
    ? await settingsOf(pulumi, stack)
    : { values: inFile, keys: Object.keys(parseYaml(file, text)["config"] ?? {}) };
  const { create, keep } = needsOf(values);
  const startsIdentity = create.includes("identitySecret");
  if (startsIdentity && found?.resourceCount) await refuseSecondIdentity(pulumi, stack);
  for (const name of create) {
    const secret = randomBytes(32).toString("hex");
    await change(`p2p:${name}`, ["config", "set", "--secret", `p2p:${name}`], secret);
  }
  for (const name of keep) say("kept", `p2p:${name}`);
  // A stack that has run has its way to log in.
  const credentials = found?.resourceCount ? [] : missingCredentials(keys, process.env);
  for (const { key, prompt } of credentials) {
    const mayAsk = canAsk() && !options.json && !options.dryRun;
    const value = mayAsk ? await askPassword(`${prompt} (Enter: later): `) : "";
    if (value === undefined) throw new UsageError(`${key} is not set`, "run this again to go on");
    if (value.trim() !== "") await change(key, ["config", "set", "--secret", key], value.trim());
    else say("missing", `${key}; before up: pulumi config set --secret ${key} --stack ${stack}`);
  }
  if (options.json)
    printJson({
      stack,
      stackCreated: !found,
      created: create,
      kept: keep,
      missingCredentials: credentials.map(({ key }) => key),
      pathsEnabled: startsIdentity,
      dryRun: options.dryRun === true,
    });
  else if (create.length + keep.length === 0)
    process.stdout.write("the stack's settings need no random secret\n");
}

/** @throws UsageError if hosts have certificates from a secret that has gone, because a new one would cut them off */
async function refuseSecondIdentity(pulumi: PulumiSession, stack: string): Promise<void> {
  const state = await exportStateWith((...words) => pulumi.run(words), "--stack", stack);
  if ([...recordedOutputs(state).values()].map(previousRun).some(hasCertificates))
    throw new UsageError(missingIdentitySecret(stack, true));
}

/**
 * Reads the stack's `p2p:` settings, and the full names of all its settings.
 * @throws UsageError if an environment cannot be opened: a new secret in the file would replace the one there
 */
async function settingsOf(
  pulumi: PulumiSession,
  stack: string,
): Promise<{ values: ReadonlyMap<string, string>; keys: readonly string[] }> {
  // This also asks for the passphrase, if it is needed.
  const printed = await pulumi.run(["config", "--json", "--stack", stack]);
  if (hasEnvironment(stack)) return { values: requireEnvironment(stack).values, keys: [] };
  const all = configList.parse(parsePulumi(printed));
  const own = Object.entries(all)
    .filter(([key]) => key.startsWith("p2p:"))
    .map(([key, { value }]) => [key.slice("p2p:".length), value] as const);
  return { values: new Map(own), keys: Object.keys(all) };
}
