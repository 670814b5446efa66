/** Runs several Pulumi commands, and asks for the stack's passphrase at most once. */

import { spawnSync } from "node:child_process";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import * as z from "zod";
import { canAsk } from "../terminal/confirm";
import { UsageError } from "../terminal/usageError";
import { listArguments } from "./name";
import { choosePulumi, parsePulumi } from "./pulumi";

const stackList = z.array(z.object({ name: z.string(), resourceCount: z.number().default(0) }));

export class PulumiSession {
  /** With `isNewKey`, a passphrase would be a new one, and has to be typed twice. */
  constructor(
    private readonly isNewKey: boolean,
    private readonly folder?: string,
  ) {}

  /** Lists the project's stacks at the backend, with names that can be compared with this one. */
  async stacks(like?: string): Promise<z.infer<typeof stackList>> {
    return stackList.parse(parsePulumi(await this.run(listArguments(like))));
  }

  /**
   * Runs a command, and asks for the passphrase if needed: Pulumi cannot do so while a secret is on its standard input.
   * @returns standard output
   * @throws UsageError with Pulumi's message
   */
  async run(args: readonly string[], input = ""): Promise<string> {
    const { command, env } = choosePulumi();
    const { error, status, stdout, stderr } = spawnSync(command, [...args, "--non-interactive"], {
      cwd: this.folder,
      encoding: "utf8",
      env,
      input,
      // The state of a large fleet is longer than the default allows.
      maxBuffer: Infinity,
    });
    if (error) throw new UsageError(`cannot run ${command}: ${error.message}`);
    if (status === 0) return stdout;
    if (await askIfLocked(stderr, this.isNewKey)) return this.run(args, input);
    const message = stderr.trim().replace(/^error: /m, "");
    throw new UsageError(
      `pulumi ${args.slice(0, 2).join(" ")}: ${message}`,
      /PULUMI_ACCESS_TOKEN|not logged in/i.test(message)
        ? "log in first: pulumi login, or pulumi login --local to keep the state on this machine"
        : undefined,
    );
  }
}

/**
 * If Pulumi has failed for lack of the passphrase, asks for it once, and sets it for every later call of Pulumi.
 * @returns whether the call should be repeated
 */
export async function askIfLocked(output: string, isNew = false): Promise<boolean> {
  const isMissing = process.env["PULUMI_CONFIG_PASSPHRASE"] === undefined;
  if (!isMissing || !/passphrase must be set/.test(output) || !canAsk()) return false;
  process.env["PULUMI_CONFIG_PASSPHRASE"] = await askForPassphrase(isNew);
  return true;
}

export async function askForPassphrase(isNew: boolean): Promise<string> {
  const hidden = new Writable({ write: (_chunk, _encoding, done) => done() });
  using terminal = createInterface({ input: process.stdin, output: hidden, terminal: true });
  const ask = (question: string): Promise<string> => {
    process.stderr.write(question);
    return terminal.question("").finally(() => process.stderr.write("\n"));
  };
  try {
    const first = await ask(`${isNew ? "New passphrase" : "Passphrase"} for the stack's secrets: `);
    if (isNew && first !== (await ask("Once more: ")))
      throw new UsageError("the passphrases differ; nothing is set");
    return first;
  } catch (error) {
    if ((error as Error).name === "AbortError") throw new UsageError("nothing is set");
    throw error;
  }
}
