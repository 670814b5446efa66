/** Real forwarders on loopback that have roles, and one list of nodes. */

import * as fs from "node:fs";
import {
  type Authority,
  type Issued,
  nodeCertificate,
} from "../../../../components/features/identity/certificates";
import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import {
  type Answer,
  ask,
  type Ask,
  AUTHORITY,
  daemon,
  type Daemon,
  type Forwarder,
  forwarder,
  type ForwarderOptions,
  freeNumber,
  freePort,
  identityOf,
  type NodeEntry,
} from "./forwarders";

export type Entries = Record<string, Omit<NodeEntry, "port">>;

export interface NodeOptions {
  /** @default "worker" */
  readonly role?: "voter" | "worker";
  /** Paths to the node, given the inbound ports. @default direct */
  readonly paths?: (inbound: number) => Partial<NodeEntry> | Promise<Partial<NodeEntry>>;
  readonly own?: Record<string, unknown>;
  readonly options?: Partial<ForwarderOptions>;
}

export interface FleetOptions {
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
  /** Installs a list, and waits until the forwarder has read them. */
  install(change: { entries: Entries; serial?: number }): Promise<void>;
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
  const entries: Entries = {};
  const prepared = [];
  for (const [name, node] of Object.entries<NodeOptions>(wanted)) {
    const [inbound, number] = [await freePort(), freeNumber()];
    const { fingerprint } = await identityOf(name);
    const paths = (await node.paths?.(inbound)) ?? { direct: `127.0.0.1:${inbound}` };
    const role = node.role ?? "worker";
    entries[name] = { number, fingerprint, role, watch: role === "voter", ...paths };
    prepared.push({ name, node, inbound });
  }
  const started = [];
  for (const one of prepared) started.push([one.name, await start(one, entries, options)]);
  const authority = await AUTHORITY;
  return { nodes: Object.fromEntries(started) as Record<Name, CertifiedNode>, entries, authority };
}

interface Prepared {
  readonly name: string;
  readonly node: NodeOptions;
  readonly inbound: number;
}

async function start(
  { name, node, inbound }: Prepared,
  first: Entries,
  options: FleetOptions,
): Promise<CertifiedNode> {
  // All nodes listen on this machine, with the same addresses but separate ports.
  const port = await freePort();
  const withPort = (entries: Entries) =>
    Object.fromEntries(Object.entries(entries).map(([other, one]) => [other, { ...one, port }]));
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
      entryPort: port,
      ...options.own?.(),
      ...node.own,
    },
    ...node.options,
  });
  const addressOf = (peer: string) => loopbackAddress(first[peer]?.number ?? 0);
  return {
    port,
    files: { file: `${running.folder}/identity.pem`, roots: `${running.folder}/roots.pem` },
    forwarder: running,
    daemon: own,
    address: addressOf(name),
    ask: (peer, request) => ask(addressOf(peer), port, request),
    install: async ({ entries, serial = 1 }) => {
      const before = (await running.status()).settings;
      running.configure({}, { ...head, serial, nodes: withPort(entries) });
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
