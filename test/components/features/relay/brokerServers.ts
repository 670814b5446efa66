/** The real brokers: unpacked Debian packages, with separate folders and ports. */

import { type ChildProcess, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import * as net from "node:net";
import { join } from "node:path";
import { projectRoot } from "../../../../components/shared/projectRoot";
import { type Broker as Kinds } from "../../../../hosts/plan/mailboxes";
import { brokerFolder, fillBrokerCache } from "../../../../lab/fleet/brokerCache";
import { silent } from "../../../../lab/fleet/progress";
import { run } from "../../../../lab/fleet/run";
import { eventually } from "../../../eventually";
import { atTheEnd, freePort, temporaryFolder } from "../paths/forwarders";

export type Kind = Kinds["kind"];

export interface Broker {
  readonly port: number;
  start(): Promise<void>;
  kill(): Promise<void>;
  /** Sends a signal to all of its processes. */
  signal(name: NodeJS.Signals): void;
  /** Resident memory in MiB of its processes, current or peak. */
  memory(which?: "VmRSS" | "VmHWM"): number;
}

/** Where a broker runs. */
export interface Place {
  readonly address: string;
  /** The command line that runs a command there. */
  argv(argv: readonly string[]): readonly string[];
}

const LOOPBACK: Place = { address: "127.0.0.1", argv: (argv) => argv };

interface Launch {
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

const root = (...path: string[]): string => join(brokerFolder(), "root", ...path);
const script = (name: string): string => join(projectRoot(), "components/features/relay", name);
const LAUNCHES: Readonly<Record<Kind, (file: string, usersFile: string) => Promise<Launch>>> = {
  nats: async (file, usersFile) => ({
    argv: ["sh", script("nats.sh"), root("usr/sbin/nats-server"), file, usersFile],
    environment: {},
  }),
  redis: async (file, usersFile) => {
    const [server, client] = [root("usr/bin/redis-server"), root("usr/bin/redis-cli")];
    const machine = process.arch === "arm64" ? "aarch64" : "x86_64";
    return {
      argv:
        usersFile === file
          ? [server, file]
          : ["sh", script("redis.sh"), server, client, file, usersFile],
      environment: { LD_LIBRARY_PATH: root("usr/lib", `${machine}-linux-gnu`) },
    };
  },
  rabbitmq: async (file, usersFile) => ({
    argv: ["sh", script("rabbitmq.sh"), root(), usersFile],
    environment: {
      RABBITMQ_CONFIG_FILE: file,
      RABBITMQ_DIST_PORT: String(await unheldPort()),
      ERL_EPMD_PORT: String(await freePort()),
    },
  }),
};

/**
 * RabbitMQ needs a port that is free on every address, but `freePort` keeps its ports reserved on one. Nothing keeps this one, so it is
 * below those that the kernel gives to other programs.
 */
function unheldPort(): Promise<number> {
  const server = net.createServer();
  const port = randomInt(20_000, 32_000);
  return new Promise((resolve) => {
    server.once("error", () => resolve(unheldPort()));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(port)));
  });
}

interface Configuration {
  readonly text: string;
  /** Path of the list of users that it reads again after a change. @default none */
  readonly usersFile?: string;
  /** Starts another build of the server; the variables are added to the usual ones. @default Debian's */
  readonly launch?: Launch;
}

/**
 * Starts a broker, and waits until it accepts connections.
 * @param configure may write additional files beside the configuration
 */
export async function brokerServer(
  kind: Kind,
  configure: (port: number, folder: string) => Configuration,
  place = LOOPBACK,
): Promise<Broker> {
  await fillBrokerCache(silent);
  const [port, folder] = [await freePort(), temporaryFolder()];
  const file = join(folder, "server.conf");
  const { text, usersFile = file, launch } = configure(port, folder);
  writeFileSync(file, text);
  const usual = await LAUNCHES[kind](file, usersFile);
  const argv = launch?.argv ?? usual.argv;
  const environment = { ...usual.environment, ...launch?.environment };
  const [program = "", ...words] = place.argv(argv);
  const look = place.argv(["bash", "-c", `exec 3<> /dev/tcp/${place.address}/${port}`]);
  let child: ChildProcess | undefined;
  const kill = async (): Promise<void> => {
    const running = child;
    if (!running?.pid || running.exitCode !== null || running.signalCode !== null) return;
    const ended = new Promise<void>((resolve) => running.once("exit", () => resolve()));
    // Includes its child processes.
    process.kill(-running.pid, "SIGKILL");
    await ended;
  };
  const start = async (): Promise<void> => {
    let output = "";
    const env = { ...process.env, HOME: folder, ...environment };
    const started = spawn(program, words, { env, cwd: folder, detached: true });
    child = started;
    for (const stream of [started.stdout, started.stderr])
      stream.on("data", (data: Buffer) => (output += data.toString()));
    await eventually(async () => {
      if (started.exitCode !== null) throw new Error(`it ended: ${output}`);
      return (await run(look)).code === 0 ? true : undefined;
    }, 100);
  };
  atTheEnd(kill);
  await start();
  const group = () => child?.pid ?? NaN;
  return {
    port,
    start,
    kill,
    signal: (name) => process.kill(-group(), name),
    memory: (which = "VmRSS") => memoryOf(group(), which),
  };
}

/** Sum over all processes of a group. */
function memoryOf(group: number, which: string): number {
  const sizes = readdirSync("/proc").map((entry) => {
    try {
      const fields = readFileSync(`/proc/${entry}/stat`, "utf8")
        .replace(/^.*\) /, "")
        .split(" ");
      if (Number(fields[2]) !== group) return 0;
      const status = readFileSync(`/proc/${entry}/status`, "utf8");
      return Number(new RegExp(`${which}:\\s+(\\d+)`).exec(status)?.[1] ?? 0);
    } catch {
      // Not a process, or one that has just exited.
      return 0;
    }
  });
  return sizes.reduce((sum, size) => sum + size, 0) / 1024;
}

const PASSWORD = "planted-broker-password";
const OWN: Readonly<Record<Kind, (port: number, address: string) => readonly string[]>> = {
  nats: (port, address) => [
    `listen: "${address}:${port}"`,
    `authorization { user: fleet, password: "${PASSWORD}" }`,
  ],
  redis: (port, address) => [
    `port ${port}`,
    `bind ${address}`,
    'save ""',
    `requirepass ${PASSWORD}`,
  ],
  rabbitmq: (port, address) => [
    `listeners.tcp.1 = ${address}:${port}`,
    "default_user = fleet",
    `default_pass = ${PASSWORD}`,
  ],
};
const SCHEMES = { nats: "nats", redis: "redis", rabbitmq: "amqp" } as const;

interface OwnOptions {
  /** Further lines of its configuration. */
  readonly settings?: readonly string[];
  readonly launch?: (folder: string) => Launch;
}

/** A user's own broker, with one login for all nodes. */
export async function ownServer(
  kind: Kind,
  place = LOOPBACK,
  { settings = [], launch }: OwnOptions = {},
): Promise<Broker & { readonly url: string }> {
  const { address } = place;
  const configure = (port: number, folder: string) => ({
    text: [...OWN[kind](port, address), ...settings, ""].join("\n"),
    ...(launch ? { launch: launch(folder) } : {}),
  });
  const server = await brokerServer(kind, configure, place);
  const user = kind === "redis" ? "" : "fleet";
  return {
    ...server,
    url: `${SCHEMES[kind]}://${user}:${PASSWORD}@${address}:${server.port}`,
  };
}
