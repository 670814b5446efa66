/** Defines the wanted state of a device in the tailnet, and compares a probe's facts with it. */

import { isTailnetIPv4, isTailnetIPv6 } from "../../hosts/fields";
import { type Connection } from "../../hosts/plan/types";
import { differs, type Drift } from "./drift";
import { type Facts } from "./facts";
import { TAILSCALED } from "./names";
import { type PrepareSpec } from "./spec";

/** `join` gets this as its input, besides the auth key. */
export interface JoinSpec {
  readonly node: string;
  /** The device's name. */
  readonly hostname: string;
  /** The device's tags, sorted. */
  readonly tags: readonly string[];
  /** This is null for Tailscale's own server. */
  readonly loginServer: string | null;
  readonly acceptDns: boolean;
  /** Says whether a device that the team has joined stays as it is, or is logged in again with the tags. @default it is the fleet's */
  readonly ownLogin?: "keep" | "replace";
  /** True if the device keeps the name that it has. @default false */
  readonly keepsName?: boolean;
}

const LOGGED_OUT: readonly string[] = ["NeedsLogin", "NoState"];

/** Returns the drift of `join`. It is empty if the device is in the tailnet with the wanted settings. */
export function compareJoin(spec: JoinSpec, { tailnet }: Facts): Drift[] {
  const drift = (what: string, want: string, is: string): Drift =>
    differs({ kind: "tailnet" }, `tailnet ${what}`, want, is);
  if (!tailnet) return [drift("login", "joined", "no tailscale")];
  if (tailnet.backend === null) {
    // `prepare` repairs its services; the login can be checked once tailscaled answers again.
    if (tailnet.joined || spec.ownLogin) return [];
    return [drift("login", "joined", tailnet.error ?? "tailscaled does not answer")];
  }
  if (LOGGED_OUT.includes(tailnet.backend))
    return [
      drift(
        "login",
        "joined",
        tailnet.joined ? `logged out (${tailnet.backend})` : (tailnet.error ?? "never joined"),
      ),
    ];
  if (tailnet.backend === "Stopped") return [drift("state", "up", "down")];
  if (tailnet.backend === "NeedsMachineAuth") return [];
  const found: Drift[] = [];
  if (isAnotherLogin(spec, tailnet)) {
    const is = tailnet.tags.join(",") || "none";
    const want = spec.tags.join(",");
    if (is !== want) found.push(drift("tags", want, is));
    else found.push(drift("login server", spec.loginServer ?? "", tailnet.loginServer ?? "none"));
  }
  // Other nodes find the device by its name.
  if (!spec.keepsName && tailnet.hostname !== spec.hostname)
    found.push(drift("hostname", spec.hostname, tailnet.hostname ?? "none"));
  // The DNS setting of the system's own tailscaled is left to its owner.
  if (tailnet.ours && tailnet.acceptDns !== spec.acceptDns)
    found.push(drift("accept-dns", String(spec.acceptDns), String(tailnet.acceptDns)));
  return found;
}

type TailnetFact = NonNullable<Facts["tailnet"]>;

/** Returns whether the device's tags or login server differ, which only a new login can fix. */
function isAnotherLogin(spec: JoinSpec, tailnet: TailnetFact): boolean {
  if (spec.ownLogin === "keep") return false;
  const server = spec.loginServer;
  return (
    tailnet.tags.toSorted().join() !== spec.tags.toSorted().join() ||
    (server !== null && tailnet.loginServer !== server)
  );
}

/** Returns whether the join needs an auth key. */
export function needsKey(spec: JoinSpec, { tailnet }: Facts): boolean {
  if (!tailnet?.backend) return true;
  if (LOGGED_OUT.includes(tailnet.backend)) return true;
  return tailnet.backend !== "Stopped" && isAnotherLogin(spec, tailnet);
}

/** Returns whether we have joined the host to our tailnet, and it no longer belongs there. */
export function isLeaving(spec: PrepareSpec, { tailnet }: Facts): boolean {
  if (!tailnet?.joined) return false;
  // The system's own tailscaled is only logged out if we logged it in, and only when the host is retired.
  if (!tailnet.ours) return tailnet.loggedIn && spec.state === "absent" && !spec.keepsOwnLogin;
  return spec.state === "absent" || !spec.services.some(({ name }) => name === TAILSCALED);
}

/** Returns the logout as drift, for a host that stays in the fleet without a tailnet. */
export function compareLeaving(spec: PrepareSpec, facts: Facts): Drift[] {
  const { tailnet } = facts;
  if (!tailnet || spec.state === "absent" || !isLeaving(spec, facts)) return [];
  const is = `joined as ${tailnet.name ?? tailnet.nodeId ?? "a device"}`;
  return [differs({ kind: "tailnet" }, "tailnet login", "none", is)];
}

/** Returns whether the run's SSH session uses the tailnet. The spelling of `ssh_host` decides only if the host cannot tell. */
export function isOverTailnet({ host }: Connection, { tailnet, sshSession }: Facts): boolean {
  return sshSession ? sshSession.tailnetPeer !== null : looksLikeTailnet(host, tailnet?.name);
}

/** Returns whether a dialled host is a tailnet address, or this MagicDNS name in its long or short form. */
export function looksLikeTailnet(host: string, name: string | null | undefined): boolean {
  return isNameOf(host, name) || isTailnetIPv4(host) || isTailnetIPv6(host);
}

export function isNameOf(host: string, name: string | null | undefined): boolean {
  const whole = name?.toLowerCase();
  return [whole, whole?.split(".")[0]].includes(host.toLowerCase().replace(/\.$/, ""));
}

/** Warns of a restart of tailscaled on a host that is reached through it. */
export function restartWarnings(
  drift: readonly Drift[],
  connection: Connection,
  facts: Facts,
): string[] {
  const isStarted = drift.some(restartsTailscaled);
  if (!isStarted || !isOverTailnet(connection, facts)) return [];
  return [
    "its tailscaled restarts, and the host is reached through it. If no new connection succeeds, the host restores the old one after 2 minutes, and the next run continues",
  ];
}

function restartsTailscaled({ kind, name = "" }: Drift): boolean {
  if (kind === "tool") return ["tailscale", TAILSCALED].includes(name);
  return kind === "support-service" && name === TAILSCALED;
}

/** Returns why a host that is reached over the tailnet cannot be changed: it has to leave it, or needs a new device. */
export function leavingHold(
  spec: PrepareSpec,
  connection: Connection,
  facts: Facts,
): string | undefined {
  if (!isOverTailnet(connection, facts)) return undefined;
  if (facts.isCopy)
    return "its disk was copied from another machine, and both have one tailnet address; give it another ssh_host for that run";
  if (!isLeaving(spec, facts)) return undefined;
  return "tailnet: the logout would cut the tailnet address it is reached by; give it another ssh_host for that run";
}

/** Returns why the join cannot run: the login is not ours, or it would cut our own connection. */
export function joinHold(
  spec: JoinSpec,
  facts: Facts,
  options: { readonly overTailnet: boolean; readonly takeover: boolean },
): string | undefined {
  const { tailnet } = facts;
  if (tailnet?.backend === "Stopped" && !tailnet.ours && !tailnet.joined && !options.takeover)
    return "its own tailscaled is logged in and stopped (tailscale down); run tailscale up or tailscale logout there, or set p2p:takeover to start it";
  if (spec.ownLogin === "keep" && needsKey(spec, facts))
    return "its own device is logged out; run tailscale up there, or add the host to p2p:tailnet.tagHosts to log it in with the fleet's tags";
  const isRunning = tailnet?.backend === "Running" || tailnet?.backend === "Starting";
  if (!tailnet || !isRunning || !needsKey(spec, facts)) return undefined;
  if (!tailnet.ours && !options.takeover && spec.ownLogin !== "replace")
    return `its own tailscaled is logged in with the tags ${tailnet.tags.join(",") || "none"}; p2p:takeover logs it in again`;
  if (options.overTailnet)
    return "the new login would cut the tailnet address it is reached by; give it another ssh_host for that run";
  return undefined;
}

/** Returns whether the tailnet has another name for the device. Tailscale adds a number to one in use: `gpu-7-1`. */
function isRenamed({ backend, name, hostname }: TailnetFact): boolean {
  const label = name?.split(".")[0]?.toLowerCase();
  return backend === "Running" && Boolean(label && hostname) && label !== hostname?.toLowerCase();
}

/** Returns whether tailnet lock shuts the device out. It runs and is online then, so only its health tells. */
export function isLockedOut(tailnet: TailnetFact | null | undefined): boolean {
  return tailnet?.health.some((line) => line.includes("locked out")) ?? false;
}

/** Returns the notes about a device that are no drift. */
export function tailnetNotes({ tailnet }: Facts): string[] {
  if (!tailnet) return [];
  return [
    ...(tailnet.backend === "NeedsMachineAuth"
      ? ["the device waits for approval in the tailnet's admin console"]
      : []),
    ...(isLockedOut(tailnet) ? ["tailnet lock shuts the device out until it is signed"] : []),
    ...(isRenamed(tailnet)
      ? [
          `the tailnet calls it ${tailnet.name}, not ${tailnet.hostname}: another device has that name (see fleet sync tailscale), or it was renamed in the admin console`,
        ]
      : []),
    ...(tailnet.ours || tailnet.backend === null ? [] : ["uses the system's own tailscaled"]),
  ];
}
