/**
 * Measures the controller's CPU time for logins with the post-quantum exchange and with P-256, in turns. The hosts are
 * SSH servers in a child process, on Linux's loopback range. Usage: npx tsx test/bench/keyExchange.ts
 */

import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KexAlgorithm, Server } from "ssh2";
import { runOnHost } from "../../components/ssh/runOnHost";
import { connectionTo, makeKeys, pinOf } from "../components/ssh/sshServer";

const EXCHANGES = ["ecdh-sha2-nistp256", "mlkem768x25519-sha256"];
const SIZES = [45, 450];
const ROUNDS = 5;
const AT_ONCE = 15;

async function startHost(key: Buffer, kex: string, index: number): Promise<AddressInfo> {
  const algorithms = { kex: [kex as KexAlgorithm] };
  const server = new Server({ hostKeys: [key], algorithms }, (client) => {
    client.on("error", () => undefined).on("authentication", (login) => login.accept());
    client.on("session", (accept) =>
      accept().on("exec", (run) => {
        const channel = run().resume();
        channel.exit(0);
        channel.end();
      }),
    );
  });
  await once(server.listen(0, `127.9.${index >> 7}.${(index & 127) + 1}`), "listening");
  return server.address() as AddressInfo;
}

async function serve(keyPath: string): Promise<void> {
  const key = readFileSync(keyPath);
  const hostsWith = (kex: string) =>
    Promise.all(Array.from({ length: Math.max(...SIZES) }, (_, at) => startHost(key, kex, at)));
  process.send?.(await Promise.all(EXCHANGES.map(hostsWith)));
  process.on("disconnect", () => process.exit());
}

async function measure(): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), "key-exchange-"));
  const [keys, keyPath] = [makeKeys(), join(home, "key")];
  process.env["XDG_CACHE_HOME"] = home;
  writeFileSync(keyPath, keys.private, { mode: 0o600 });
  const child = fork(__filename, [keyPath]);
  const [fleets] = (await once(child, "message")) as [AddressInfo[][]];

  async function logIn({ address, port }: AddressInfo): Promise<void> {
    const connection = connectionTo(address, port, pinOf(keys), keyPath);
    const result = await runOnHost(connection, { command: "true", stdin: "", deadline: 60_000 });
    if (!result.ok) throw new Error(result.reason);
  }
  async function milliseconds(hosts: readonly AddressInfo[]): Promise<number> {
    const before = process.cpuUsage();
    for (let at = 0; at < hosts.length; at += AT_ONCE)
      await Promise.all(hosts.slice(at, at + AT_ONCE).map(logIn));
    const { user, system } = process.cpuUsage(before);
    return Math.round((user + system) / 1000);
  }

  for (const size of SIZES) {
    const times = EXCHANGES.map((): number[] => []);
    for (let round = 0; round < ROUNDS; round += 1)
      for (const [at, hosts] of fleets.entries())
        times[at]?.push(await milliseconds(hosts.slice(0, size)));
    for (const [at, kex] of EXCHANGES.entries())
      console.log(`${size} hosts, ${kex}: ${times[at]?.sort((a, b) => a - b).join(", ")} ms`);
  }
  child.disconnect();
  rmSync(home, { recursive: true });
}

void (process.argv[2] ? serve(process.argv[2]) : measure());
