/** A simulated host with its tailscaled. It can be switched off, rebuilt, and handed from one fleet to another. */

import { type Facts } from "../../../components/host/facts";
import { type JoinSpec } from "../../../components/host/join";
import { type Answer, type Fault, SimulatedHost } from "../../../lab/simulation/host";
import { hostKeyOf } from "../../../lab/simulation/inventory";
import { type Device, type Tailnet } from "./tailnet";

/** Describes the run that is going on. */
export interface Caller {
  readonly fleet: string;
  readonly started: string[];
  /** Counts a change, and returns false if the run has been killed before it. */
  mayChange(): boolean;
}

export class Machine {
  host: SimulatedHost;
  /** The fleet whose installation it has. */
  fleet: string | undefined;
  device: Device | undefined;
  /** Every device that it has ever had. */
  readonly devices: Device[] = [];
  hasOwnTailscaled = false;
  /** What the agent remembers of its last `join`. */
  private joined: { readonly nodeId: string; readonly login: boolean } | undefined;
  readonly faults = new Map<string, Fault>();

  constructor(
    readonly name: string,
    private readonly tailnet: Tailnet,
    private readonly caller: () => Caller,
  ) {
    this.host = this.emptyHost();
  }

  get isRental(): boolean {
    return this.name.startsWith("c");
  }

  get isOn(): boolean {
    return this.faults.size === 0;
  }

  set isOn(isOn: boolean) {
    if (isOn) this.faults.clear();
    else this.faults.set(this.name, "off");
    this.use(this.device);
  }

  /** The team logs the machine in with a tailscaled of its own, which gives it a new device. */
  logInByHand(hostname: string, tags: readonly string[] = []): Device {
    this.hasOwnTailscaled = true;
    return this.use(this.tailnet.addDevice(hostname, tags));
  }

  /** Gives it an empty disk. Its old device stays in the tailnet. */
  rebuild(): void {
    this.host = this.emptyHost();
    [this.fleet, this.joined, this.hasOwnTailscaled] = [undefined, undefined, false];
    this.use(undefined);
  }

  /** Returns the content of one of its secret files. */
  secret(file: string): string | undefined {
    return this.host.secrets.find(({ path }) => path === `/etc/ringrift/${file}`)?.content;
  }

  /** Returns what a probe finds of its tailscaled. */
  facts(facts: Facts): Partial<Facts> {
    const { hasOwnTailscaled, joined, isRental: userspace } = this;
    const common = { tun: !userspace, sshSession: { tailnetPeer: null, port: 22 } };
    if (!hasOwnTailscaled && !facts.tailnet) return common;
    const device = this.tailnet.isLoggedIn(this.device) ? this.device : undefined;
    const { name = null, hostname = null, addresses = [], tags = [] } = device ?? {};
    const socks = userspace ? "localhost:1055" : null;
    return {
      ...common,
      ownTailscaled: hasOwnTailscaled ? { userspace, socks } : null,
      tailnet: {
        ours: !hasOwnTailscaled,
        joined: Boolean(joined),
        loggedIn: joined?.login ?? false,
        hadLogin: Boolean(this.device),
        backend: device ? "Running" : "NeedsLogin",
        nodeId: (device ?? joined)?.nodeId ?? null,
        name,
        hostname,
        addresses,
        tags: [...tags].sort(),
        version: "1.102.2",
        keyExpiry: null,
        tun: !userspace,
        online: true,
        loginServer: null,
        acceptDns: hasOwnTailscaled,
        health: [],
        error: null,
      },
    };
  }

  private use<Used extends Device | undefined>(device: Used): Used {
    this.device = device;
    if (device && !this.devices.includes(device)) this.devices.push(device);
    for (const one of this.devices) {
      if (one.connectedToControl) one.lastSeen = new Date().toISOString();
      one.connectedToControl = one === device && this.isOn;
    }
    return device;
  }

  private emptyHost(): SimulatedHost {
    const { name, faults, caller } = this;
    const host = new SimulatedHost(name, hostKeyOf(name), {
      faults,
      get started() {
        return caller().started;
      },
      redeem: () => Promise.resolve(undefined),
      addressOf: () => "",
    });
    const run = host.run.bind(host);
    host.run = async (phase, request) => {
      if (!caller().mayChange()) return { ok: false, error: "the run was killed" };
      const [{ device: before }, { key }] = [host, request];
      // The simulated host only unpacks the request of `join`. Whether that needs a key is decided below.
      const answer = await run(phase, phase === "join" ? { ...request, key: "any" } : request);
      if (!answer["ok"]) return answer;
      if (phase === "join" && host.device) return this.join(host.device.spec, String(key));
      if (phase === "prepare" && request["state"] !== "absent") this.fleet = caller().fleet;
      const isRemoved = answer["outcome"] === "absent";
      if (isRemoved) this.fleet = undefined;
      if (isRemoved || (before && !host.device && !this.hasOwnTailscaled)) this.logOut();
      return answer;
    };
    return host;
  }

  private join(spec: JoinSpec, key: string): Answer {
    const { tailnet } = this;
    const before = tailnet.isLoggedIn(this.device) ? this.device : undefined;
    const hasTags = String([...(before?.tags ?? [])].sort()) === String([...spec.tags].sort());
    const keepsLogin = before && (hasTags || spec.ownLogin === "keep");
    const tags = keepsLogin ? before.tags : tailnet.redeem(key);
    if (!tags) return { ok: false, error: "login: invalid key" };
    const device = Object.assign(before ?? this.use(tailnet.addDevice(spec.hostname)), { tags });
    if (!spec.keepsName && device.hostname !== spec.hostname) tailnet.rename(device, spec.hostname);
    const isOurLogin = !keepsLogin && (!this.hasOwnTailscaled || (!before && !spec.ownLogin));
    this.joined = { nodeId: device.id, login: isOurLogin || this.joined?.login === true };
    const { name, addresses } = device;
    return { ok: true, steps: ["login"], tailnet: { name, addresses, tags, keyExpiry: null } };
  }

  private logOut(): void {
    if (this.device && this.joined?.login) {
      Object.assign(this.device, { expires: new Date().toISOString(), keyExpiryDisabled: false });
      this.use(undefined);
    }
    this.joined = undefined;
  }
}
