/** Passes the digests of a plan's inputs from the preview to the update, through a private folder of the `fleet` command. */

import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { shortDigest } from "../../host/digest";
import { type Inputs } from "../repair/state";

/** Names the folder. Plain `pulumi` runs without it, and so compares nothing. */
const FOLDER_VARIABLE = "FLEET_SHOWN_INPUTS";
const [SHOWN, REFUSAL] = ["shown.json", "refusal.json"];

export interface Shown {
  readonly inputs: Inputs;
  /** Describes the stack's last deployment and its leader. */
  readonly state: Inputs;
  /** Has the settings in the stack's file, if the update will not read that file again. */
  readonly stackFile?: Inputs;
  /** Has a digest for each rollback that the probe found. It is undefined if the hosts were not probed. */
  readonly rollbacks?: readonly string[];
}

/** Runs previews and updates, of which each update is bound to the inputs of the preview before it. */
export async function withShownInputs<T>(work: () => Promise<T>): Promise<T> {
  using folder = mkdtempDisposableSync(join(tmpdir(), "fleet-shown-"));
  process.env[FOLDER_VARIABLE] = folder.path;
  try {
    return await work();
  } finally {
    delete process.env[FOLDER_VARIABLE];
  }
}

export const keepsShownInputs = (): boolean => Boolean(process.env[FOLDER_VARIABLE]);

/** Returns what the last preview has shown for each fleet, by the prefix of its resources. */
export const readShown = (): Readonly<Record<string, Shown>> => read(SHOWN) ?? {};

export const writeShown = (prefix: string, shown: Shown): void =>
  write(SHOWN, { ...readShown(), [prefix]: shown });

/** Returns digests of the states that the last preview started from. CI passes them on to the job that deploys. */
export const previewedState = (): string =>
  Object.values(readShown())
    .flatMap(({ state, rollbacks = [] }) => [shortDigest(state), ...rollbacks])
    .join();

/** Returns whether another job of CI has previewed this update, and has started from another state. */
export function hasLeftPreviewedState({ state }: Shown): boolean {
  const previewed = process.env["FLEET_PREVIEWED_STATE"];
  return !!previewed && !previewed.split(",").includes(shortDigest(state));
}

/** Returns whether a rollback is unknown to the preview that this update is bound to, if there is such a preview. */
export function hasUnseenRollback(rollbacks: readonly string[], shown: Shown | undefined): boolean {
  const previewed = process.env["FLEET_PREVIEWED_STATE"];
  return [shown?.rollbacks, previewed ? previewed.split(",") : undefined].some(
    (seen) => seen && rollbacks.some((one) => !seen.includes(one)),
  );
}

/** Only the probe finds this change, and by then the run may have made a new host's tunnel. */
export const ROLLED_BACK = "the hosts' release, by fleet rollback";

/** Returns the names of the changed inputs, if the program has refused an update because of them. */
export const readRefusal = (): readonly string[] | undefined => read(REFUSAL);

export const writeRefusal = (changed: readonly string[]): void => write(REFUSAL, changed);

export const refusalText = (changed: readonly string[]): string =>
  `${changed.includes(ROLLED_BACK) ? "no host" : "nothing"} was changed, because the plan is out of date. Changed since it was made: ${changed.join(", ")}. Run the command again for a new plan`;

const pathOf = (name: string): string => join(process.env[FOLDER_VARIABLE] ?? "", name);

function read<T>(name: string): T | undefined {
  if (!keepsShownInputs() || !existsSync(pathOf(name))) return undefined;
  return JSON.parse(readFileSync(pathOf(name), "utf8")) as T;
}

function write(name: string, value: unknown): void {
  if (keepsShownInputs()) writeFileSync(pathOf(name), JSON.stringify(value), { mode: 0o600 });
}
