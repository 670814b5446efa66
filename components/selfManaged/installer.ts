/** Sends a node's folder to a Mac, and runs its installer there. */

import { type Connection } from "../../hosts/plan/types";
import { type Connector, MAX_COMMAND_MS, type RunResult } from "../host/connector";
import { throughSh } from "../host/remoteText";
import { PYTHON } from "../host/shell";
import { readSource } from "../host/sources";
import { AS_ROOT, SUDO_REFUSED } from "../host/sudoPassword";
import { type NodeFolder, packFolder } from "./packedFolder";

const SUDO_WITH_PASSWORD = `/usr/bin/sudo -kSp ""`;

/**
 * Runs the installer as root. The folder and the password travel on stdin, so no other user can see them.
 * @param options for install.sh; they have to be plain words
 */
export function runInstaller(
  connector: Pick<Connector, "run">,
  connection: Connection,
  folder: NodeFolder,
  options: readonly string[],
  password?: string,
): Promise<RunResult> {
  const source = Buffer.from(readSource("payload/install/receive.py")).toString("base64");
  const receive = `${PYTHON} -IBc "import base64,sys;exec(base64.b64decode(sys.argv.pop(1)))" ${source} ${options.join(" ")}`;
  const lines =
    password === undefined
      ? [...AS_ROOT, `exec "$@" ${receive}`]
      : [
          "PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin",
          "IFS= read -r word",
          // After a wrong password, sudo would take the folder for the next attempt.
          `printf "%s\\n" "$word" | ${SUDO_WITH_PASSWORD} true || exit ${SUDO_REFUSED}`,
          `{ printf "%s\\n" "$word"; cat; } | ${SUDO_WITH_PASSWORD} ${receive}`,
        ];
  const stdin = `${password ?? ""}\n${packFolder(folder)}\n`;
  return connector.run(connection, { command: throughSh(lines), stdin, deadline: MAX_COMMAND_MS });
}
