/** Real forwarders on loopback that have certificates, and one list of nodes. */

import * as fs from "node:fs";
import * as path from "node:path";
import {
  type Authority,
  authorityOf,
  type Issued,
  nodeCertificate,
} from "../../../../components/features/identity/certificates";
import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import {
  type Answer,
  ask,
  type Ask,
  daemon,
  type Daemon,
  type Forwarder,
  forwarder,
  type ForwarderOptions,
  freeNumber,
  freePort,
  type NodeEntry,
  temporaryFolder,
} from "./forwarders";

export type Mode = "off" | "both" | "required";
export type Entries = Record<string, Omit<NodeEntry, "port">>;

export interface NodeOptions {
  /** @default "worker" */
  readonly role?: "voter" | "worker";
  /** @default the fleet's */
  readonly mode?: Mode;
  /** Paths to the node, given the inbound ports. @default direct */
  readonly paths?: (inbound: number) => Partial<NodeEntry> | Promise<Partial<NodeEntry>>;
  readonly own?: Record<string, unknown>;
  readonly options?: Partial<ForwarderOptions>;
}

export interface FleetOptions {
  /** @default "required" */
  readonly mode?: Mode;
  /** Called when all paths exist. */
  readonly own?: () => Record<string, unknown>;
  readonly head?: () => Record<string, unknown>;
  readonly handle?: Parameters<typeof daemon>[0];
}

export interface CertifiedNode {
  readonly forwarder: Forwarder;
  readonly daemon: Daemon;
  /** The address that stands for this node on the others, and its own port for them. */
  readonly address: string;
  readonly port: number;
  readonly files: { readonly file: string; readonly roots: string };
  ask(peer: string, request?: Ask): Promise<Answer>;
  /** Installs a mode or a list, and waits until the forwarder has read them. */
  install(change: { mode?: Mode; entries?: Entries; serial?: number }): Promise<void>;
}

export interface CertifiedFleet<Name extends string> {
  readonly nodes: Record<Name, CertifiedNode>;
  readonly entries: Entries;
  readonly authority: Authority;
}

export function certificateOf(authority: Authority, name: string, number: number): Promise<Issued> {
  return nodeCertificate(authority, { name, number, hostKey: null, generation: 1 });
}

export function writeSecretFile(file: string, text: string): void {
  fs.writeFileSync(`${file}.aside`, text, { mode: 0o600 });
  fs.renameSync(`${file}.aside`, file);
}

export function without(entries: Entries, name: string): Entries {
  return Object.fromEntries(Object.entries(entries).filter(([other]) => other !== name));
}

export function changed(entries: Entries, name: string, change: Partial<NodeEntry>): Entries {
  return { ...entries, [name]: { number: 0, ...entries[name], ...change } };
}

export async function certified<Name extends string>(
  wanted: Record<Name, NodeOptions>,
  options: FleetOptions = {},
): Promise<CertifiedFleet<Name>> {
  const authority = await authorityOf("an identity secret for tests on loopback");
  const entries: Entries = {};
  const prepared = [];
  for (const [name, node] of Object.entries<NodeOptions>(wanted)) {
    const [inbound, number, folder] = [await freePort(), freeNumber(), temporaryFolder()];
    const { keyPem, certificate, fingerprint } = await certificateOf(authority, name, number);
    const files = {
      file: path.join(folder, "identity.pem"),
      roots: path.join(folder, "roots.pem"),
    };
    writeSecretFile(files.file, keyPem + certificate);
    writeSecretFile(files.roots, authority.root.certificate);
    const paths = (await node.paths?.(inbound)) ?? { direct: `127.0.0.1:${inbound}` };
    const role = node.role ?? "worker";
    entries[name] = { number, fingerprint, role, watch: role === "voter", ...paths };
    prepared.push({ name, node, inbound, files });
  }
  const started = [];
  for (const one of prepared) started.push([one.name, await start(one, entries, options)]);
  return { nodes: Object.fromEntries(started) as Record<Name, CertifiedNode>, entries, authority };
}

interface Prepared {
  readonly name: string;
  readonly node: NodeOptions;
  readonly inbound: number;
  readonly files: CertifiedNode["files"];
}

async function start(
  { name, node, inbound, files }: Prepared,
  first: Entries,
  options: FleetOptions,
): Promise<CertifiedNode> {
  // All nodes listen on this machine, with the same addresses but separate ports.
  const port = await freePort();
  const withPort = (entries: Entries) =>
    Object.fromEntries(Object.entries(entries).map(([other, one]) => [other, { ...one, port }]));
  const identity = (mode: Mode) => ({ identity: mode === "off" ? undefined : { mode, ...files } });
  const head = {
    methods: ["tailscale", "cloudflare", "direct", "relay"],
    serial: 1,
    ...options.head?.(),
  };
  const own = await daemon(options.handle);
  const running = await forwarder({
    name,
    inbound,
    head,
    daemonPort: own.port,
    nodes: withPort(first),
    own: {
      ...identity(node.mode ?? options.mode ?? "required"),
      entryPort: port,
      ...options.own?.(),
      ...node.own,
    },
    ...node.options,
  });
  const addressOf = (peer: string) => loopbackAddress(first[peer]?.number ?? 0);
  return {
    port,
    files,
    forwarder: running,
    daemon: own,
    address: addressOf(name),
    ask: (peer, request) => ask(addressOf(peer), port, request),
    install: async ({ mode, entries, serial = 1 }) => {
      const before = (await running.status()).settings;
      const list = entries && { ...head, serial, nodes: withPort(entries) };
      running.configure(mode ? identity(mode) : {}, list);
      await eventually(async () => (await running.status()).settings !== before || undefined);
    },
  };
}

/** Waits until a request gets this status. */
export function answers(node: CertifiedNode, peer: string, status = 200): Promise<Answer> {
  return eventually(async () => {
    const answer = await node.ask(peer, { path: "/health" });
    if (answer.status !== status) throw new Error(`${answer.status}: ${answer.body}`);
    return answer;
  });
}
