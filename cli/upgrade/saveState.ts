/** Saves a stack's state in the project, for the way back from an upgrade. */

import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { writersOf } from "../../components/fleet/common/record";
import { writtenBySchema } from "../../components/shared/version";
import { exportState } from "../shared/stack/state";

const SAVED_STATES = "saved-states";

/**
 * Writes the state to a new file. Secrets stay encrypted with the stack's key, but the file is private all the same,
 * because it has every host's address and login.
 * @param stack undefined: the one that Pulumi chooses
 * @returns the file's path in the project
 * @throws UsageError if Pulumi gives no state, or the system's error if it cannot be written
 */
export function saveState(project: string, stack: string | undefined, now = new Date()): string {
  const { text, resources } = exportState(stack);
  const [writer] = writersOf(resources);
  const version = writtenBySchema.safeParse(writer).data?.version;
  const time = now.toISOString().replace(/[-:]|\.\d+/g, "");
  const name = [basename(stack ?? "stack"), time, version].filter(Boolean).join("-");

  const folder = join(project, SAVED_STATES);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  chmodSync(folder, 0o700);
  // Here and not in the project's own file, which `git restore` would take back.
  writeFileSync(join(folder, ".gitignore"), "# A stack's state contains secrets.\n*\n");
  for (let number = 1; ; number++) {
    const file = `${name}${number === 1 ? "" : `.${number}`}.json`;
    if (writeNew(join(folder, file), text)) return join(SAVED_STATES, file);
  }
}

/** Creates a private file. Returns false if it exists. */
function writeNew(path: string, text: string): boolean {
  try {
    writeFileSync(path, text, { mode: 0o600, flag: "wx", flush: true });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    // Half a state must not look like a save.
    rmSync(path, { force: true });
    throw error;
  }
}
