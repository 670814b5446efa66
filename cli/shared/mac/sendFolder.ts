/** Sends a node's folder to a Mac, and runs its installer there. */

import { runInstaller } from "../../../components/features/selfManaged/installer";
import { type NodeFolder } from "../../../components/features/selfManaged/packedFolder";
import { type Connector } from "../../../components/host/connector";
import { clean } from "../../../components/shared/untrusted";
import { type Target } from "../remote/target";
import { tell } from "../restarts/results";

export type MacLogin = Pick<Target, "name" | "connection">;

export const NO_LOGIN = 255;

/** Runs the installer, prints what it has said, and returns the exit code of `fleet install`. */
export async function sendFolder(
  asRoot: Connector,
  { name, connection }: MacLogin,
  folder: NodeFolder,
  flags: readonly string[],
): Promise<number> {
  tell(name, "running the installer, which may take minutes");
  const result = await runInstaller(asRoot, connection, folder, flags);
  if (!result.ok) {
    tell(name, result.reason);
    return NO_LOGIN;
  }
  process.stdout.write(clean(result.stdout));
  process.stderr.write(clean(result.stderr));
  return result.code === 0 ? 0 : 1;
}
