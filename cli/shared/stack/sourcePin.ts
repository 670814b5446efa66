/** Reads and writes the commit of `p2p:source` in a stack's own file, for `fleet deploy` and `fleet rollback`. */

import { readFileSync } from "node:fs";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { parseJson } from "../../../components/shared/json";
import { ownPin } from "../../../components/shared/pulumiFiles/ownSetting";
import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";
import { replaceFile } from "../fileEdits/replaceFile";
import { UsageError } from "../terminal/usageError";
import { readStackConfig } from "./config";
import { writeSetting } from "./editSetting";
import { requireEnvironment } from "./files";
import { siblingOf } from "./name";
import { askIfLocked } from "./session";

export interface SourcePin {
  readonly file: string;
  /** The text of that file. */
  readonly text: string;
  readonly commit: string;
}

/**
 * Reads the pinned commit.
 * @throws UsageError if an edit of the stack's file would not set the commit
 */
export function readPin(stack: string): SourcePin {
  const { file, values } = requireEnvironment(stack);
  const shard = parseJson(values.get("shard") ?? "");
  if (isRecord(shard) && typeof shard["voters"] === "string")
    throw new UsageError(
      `${file}: this stack takes its commit from the stack with the voters`,
      `${commandLine({ stack: siblingOf(stack, shard["voters"]) }, "deploy")}, and then ${commandLine({ stack }, "up")}`,
    );
  const text = readFileSync(file, "utf8");
  const commit = ownPin(text);
  if (commit !== undefined) return { file, text, commit };
  throw new UsageError(
    `${file} does not set p2p:source.commit as plain text, so the commit cannot be written there`,
    "set p2p:source in that file, and encrypt at most its repository: docs/operate/releases.md#versions-of-the-daemon",
  );
}

/** Returns the file's text with another commit. @throws UsageError if the edit would change anything else */
export function withCommit({ file, text }: SourcePin, commit: string): string {
  const edited = writeSetting(text, "source", [[["commit"], commit]]);
  if (edited !== undefined) return edited;
  throw new UsageError(
    `${file}: p2p:source cannot be edited safely, perhaps because of an anchor or an alias`,
    `set its commit to ${commit} by hand`,
  );
}

/**
 * Writes another commit into the stack's file.
 * @throws UsageError also if the file has changed since it was read
 */
export function writeCommit(pin: SourcePin, commit: string): void {
  if (commit !== pin.commit) replaceFile(pin.file, pin.text, withCommit(pin, commit));
}

export interface RepositoryAddress {
  /** It may have a login. */
  readonly address: string;
  /** Its path may have a token then. */
  readonly isEncrypted: boolean;
}

/** Returns the repository's address, for which the passphrase may be needed. @throws UsageError */
export async function repositoryOf(stack: string): Promise<RepositoryAddress> {
  const addressIn = (source = ""): string =>
    String((Object(parseJson(source)) as { repository?: unknown }).repository);
  const open = addressIn(requireEnvironment(stack).values.get("source"));
  if (open !== "[secret]") return { address: open, isEncrypted: false };
  try {
    return {
      address: addressIn(readStackConfig(stack, true).get("p2p:source")),
      isEncrypted: true,
    };
  } catch (error) {
    if (await askIfLocked((error as Error).message)) return repositoryOf(stack);
    throw error;
  }
}
