/** OpenSSH's own server, on the loopback. It needs root, and sees its own /etc/passwd and /run, so that nothing is installed. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Connection } from "../../../hosts/plan/types";
import { fromDebian } from "../../payload/otherPrograms";
import { describeUnless, NEEDS_ROOT } from "../../skip";
import { connectionTo, makeKeys, pinOf } from "./sshServer";

const unpacked = process.getuid?.() === 0 ? fromDebian(["openssh-server", "libwrap0"]) : null;

export const describeWithSshd = describeUnless(NEEDS_ROOT || (!unpacked && "needs apt"));

export interface RealSshd {
  connection(keyPath: string | null): Connection;
  stop(): Promise<void>;
}

const START = `mount --bind passwd /etc/passwd && mount -t tmpfs none /run && mkdir /run/sshd &&
LD_LIBRARY_PATH=$(echo "$0"/usr/lib/*-linux-gnu) exec "$0/usr/sbin/sshd" -i -f "$PWD/config"`;

/** @param settings lines of sshd_config */
export async function startRealSshd(...settings: string[]): Promise<RealSshd> {
  const folder = mkdtempSync(join(tmpdir(), "sshd-"));
  const hostKeys = makeKeys();
  const files = {
    key: hostKeys.private,
    passwd: `root:*:0:0::${folder}:/bin/sh\nsshd:*:65534:65534::/run/sshd:/bin/false\n`,
    config: [...settings, `HostKey ${folder}/key`, "PermitRootLogin yes", "StrictModes no"].join(
      "\n",
    ),
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, name), `${text}\n`, { mode: 0o600 });
  const children: ChildProcess[] = [];
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    const words = ["--mount", "sh", "-c", START, unpacked ?? ""];
    children.push(spawn("unshare", words, { cwd: folder, stdio: [socket, socket, "ignore"] }));
    socket.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    connection: (keyPath) => connectionTo("127.0.0.1", port, pinOf(hostKeys), keyPath),
    async stop() {
      for (const child of children) child.kill();
      await once(server.close(), "close");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
