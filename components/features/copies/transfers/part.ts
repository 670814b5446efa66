/** What a host gets for transfers: the daemon's `ssh`, and the folders that other nodes may read. */

import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { sha256 } from "../../../host/digest";
import { EMPTY_PART } from "../../../host/hostPart";
import { BASE, VENV_PYTHON } from "../../../host/names";
import { onePythonFile } from "../../../host/onePythonFile";
import { type HostPart } from "../../../host/spec";

/** Below the forwarder's folder, where the program finds the list of nodes. */
const BIN = `${BASE}/paths/bin`;
export const TRANSFER_SSH = `${BIN}/ssh`;
const SHARED_FOLDERS = ["models", "data"];

const packedSsh = onePythonFile("The daemon's ssh for transfers", "transfers.transfer_ssh");

/** Text of the `ssh` that carries rsync through the forwarders. @param python its interpreter */
export function sshProgram(python: string = VENV_PYTHON): string {
  return `#!${python} -IB\n${packedSsh()}`;
}

/** @param program `sshProgram()`, which has to be staged */
export function transfersPart(host: DeployHostPlan, program: string): HostPart {
  return {
    ...EMPTY_PART,
    files: [
      { path: TRANSFER_SSH, staged: true, digest: sha256(program), mode: "0755", owner: "root" },
    ],
    path: [BIN],
    transfers: {
      folders: SHARED_FOLDERS.map((name) => `${host.aiServicePath}/${name}`),
      home: host.home,
      // The daemon fetches training files into this folder, but does not create it, so the agent does.
      inbox: `${host.aiServicePath}/data/training`,
    },
  };
}
