import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build, cacheDirectory, keyed, script } from "./cache";
import { type Progress } from "./progress";

/** Brokers over which nodes can reach each other, with what they need beside a Debian base system. */
export const BROKER_PACKAGES: readonly string[] = [
  "nats-server",
  "redis-server",
  "redis-tools",
  "libatomic1",
  "libjemalloc2",
  "liblzf1",
  "rabbitmq-server",
  "socat",
  ...[
    "asn1",
    "base",
    "crypto",
    "eldap",
    "ftp",
    "inets",
    "mnesia",
    "os-mon",
    "parsetools",
    "public-key",
    "runtime-tools",
    "snmp",
    "ssl",
    "syntax-tools",
    "tftp",
    "tools",
    "xmerl",
  ].map((part) => `erlang-${part}`),
];

const SCRIPT = "lab-brokers.sh";
const DOWNLOADS = join("nats-io", "nats-server", "releases", "download");

/**
 * Folder with `root`, the unpacked packages, `debs`, an apt repository of them, and `nats-io`, a download by the vendor's
 * own path; or where it will be.
 */
export function brokerFolder(): string {
  return join(cacheDirectory(process.env), keyed("brokers", SCRIPT, BROKER_PACKAGES));
}

/** Unpacks them unless that has been done; seconds, once for a machine. */
export async function fillBrokerCache(progress: Progress, signal?: AbortSignal): Promise<string> {
  const target = brokerFolder();
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  await build("brokers", target, [script(SCRIPT), target, ...BROKER_PACKAGES], progress, signal);
  return target;
}

/** The nats-server that was packed, as `p2p:relay.nats` names one. */
export function natsPin(folder = brokerFolder()) {
  const [release = ""] = readdirSync(join(folder, DOWNLOADS));
  const [archive = ""] = readdirSync(join(folder, DOWNLOADS, release)).filter((name) =>
    name.endsWith(".sha256"),
  );
  const sum = readFileSync(join(folder, DOWNLOADS, release, archive), "utf8").trim();
  const machine = process.arch === "arm64" ? "aarch64" : "x86_64";
  return { version: release.slice(1), sha256: { [machine]: sum } };
}

/** Version of a package in `debs`. */
export function packedVersion(name: string, folder = brokerFolder()): string {
  const packages = readFileSync(join(folder, "debs", "Packages"), "utf8").split("\n\n");
  const entry = packages.find((one) => one.startsWith(`Package: ${name}\n`)) ?? "";
  return /^Version: (.+)$/m.exec(entry)?.[1] ?? "";
}
