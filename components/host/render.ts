import { hasLogin } from "../../hosts/logins";
import { renderNodeConf } from "../../hosts/plan/nodeConf";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { findProvider } from "../../hosts/providers";
import { sha256, shortDigest } from "./digest";
import { type Facts } from "./facts";
import { joinParts, SOCKS_CLIENT } from "./hostPart";
import {
  BASE,
  clusterTokenPath,
  MANAGED,
  NO_TAILSCALE,
  NODE_CONF,
  NODE_ID,
  SECRET_ENV,
  VENV_PYTHON,
} from "./names";
import { isLoop } from "./notes/loop";
import { renderService, renderSupport } from "./renderService";
import { withServices } from "./renderTeamServices";
import {
  type Absent,
  type ActivatePresent,
  type FileContent,
  type FirewallSpec,
  type HostPart,
  type Launch,
  type ManagedFile,
  type PackageIndex,
  type PreparePresent,
  type Release,
  type Requirements,
  type SecretsSpec,
  type ServiceManager,
} from "./spec";
import { renderVoterFile, voterFilePath } from "./voterFile";
import { workNeeds } from "./workNeeds";

export interface RenderOptions {
  /** Text of the daemon's copy of the inventory; null: no copy. It has to be staged: see `stageScript`. */
  readonly inventory: string | null;
  /** That copy has secrets, so other users must not read it. @default false */
  readonly isInventoryPrivate?: boolean;
  readonly readAtStart?: ManagedFile["readAtStart"];
  /** The host's supervisor, if a probe has found it. @default null: the plan's guess */
  readonly init?: Facts["init"] | null;
  /**
   * The fleet's token. `required` only once every deployed host has the file: a daemon that has a token
   * refuses the others' heartbeats.
   */
  readonly clusterToken: { readonly digest: string; readonly required: boolean } | null;
  /** @default { kind: "default" } */
  readonly index?: PackageIndex;
  /** `p2p:requirements`. @default null */
  readonly requirements?: Requirements | null;
  /** @default null: the host's own package sources */
  readonly aptMirror?: string | null;
  /** The value of `p2p:source`. The daemon also gets the commit, so a new one is a new release. @default null */
  readonly source?: { readonly repository: string; readonly commit: string } | null;
  /** `p2p:daemonPaths`. @default none */
  readonly daemonPaths?: readonly string[];
  /** `p2p:takeover`. @default false */
  readonly takeover?: boolean;
  /** The daemon has to be healthy within this time. @default 120 */
  readonly deadlineSeconds?: number;
  /** `p2p:stopSeconds`. @default 20 */
  readonly stopSeconds?: number;
  /** What features add to the host. @default [] */
  readonly parts?: readonly HostPart[];
  /** @default null: no rule of ours */
  readonly firewall?: FirewallSpec | null;
}

const SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Maps modules to their requirements. pydantic is needed too, although the daemon's own check does not test it. */
const REQUIRED: Readonly<Record<string, string>> = {
  psutil: "psutil",
  yaml: "PyYAML",
  aiohttp: "aiohttp",
  pydantic: "pydantic>=2",
};

/** Returns the spec of what needs no restart: packages, the venv, the inventory, the checkout and support services. */
export function renderPrepare(plan: DeployHostPlan, options: RenderOptions): PreparePresent {
  const manager = managerOf(plan, options);
  const own: Readonly<Record<string, string>> =
    manager === "own" ? { "supervisor.supervisord": "supervisor" } : {};
  const part = joinParts(options.parts ?? []);
  const source = options.source ?? null;
  const runsLoop = (part.teamServices ?? []).some(({ program }) => isLoop(program.argv));
  return {
    state: "present",
    node: plan.name,
    aiServicePath: plan.aiServicePath,
    python: {
      interpreter: plan.interpreter.path,
      required: { ...REQUIRED, ...own },
      wanted: {
        ...(plan.environment.RINGRIFT_SOCKS_PROXY === undefined ? {} : SOCKS_CLIENT),
        ...part.pythonWanted,
      },
      user: plan.connection.user,
      index: options.index ?? { kind: "default" },
      ...(options.requirements ? { requirements: options.requirements } : {}),
      ...(plan.container ? { container: true } : {}),
      ...(plan.trains ? { trains: true } : {}),
      needs: workNeeds(plan, runsLoop, { ...part.environment, ...plan.environment }),
    },
    aptMirror: options.aptMirror ?? null,
    files: [
      ...inventoryFiles(plan, options),
      ...voterFiles(plan),
      ...shadowFiles(plan),
      ...part.files,
    ],
    source: source && {
      ...source,
      path: plan.aiServicePath.replace(/\/ai-service$/, ""),
      owner: plan.connection.user,
    },
    tools: part.tools,
    manager,
    startScript: startScriptOf(plan, manager),
    services: part.services.map((service) => renderSupport(manager, service, part)),
    firewall: options.firewall ? withPorts(options.firewall, part) : null,
    ...(part.transfers ? { transfers: part.transfers } : {}),
  };
}

function withPorts(firewall: FirewallSpec, { ports = [], reserved = [] }: HostPart): FirewallSpec {
  const all = [...new Set([...firewall.ports, ...ports])].sort((a, b) => a - b);
  return { ...firewall, ports: all, ...(reserved.length === 0 ? {} : { reserved }) };
}

function inventoryFiles(
  plan: DeployHostPlan,
  { inventory: text, isInventoryPrivate, readAtStart }: RenderOptions,
): ManagedFile[] {
  if (text === null) return [];
  const path = `${plan.aiServicePath}/config/distributed_hosts.yaml`;
  const file = managedFile(path, { staged: true }, plan.connection.user, text);
  return [{ ...file, ...(isInventoryPrivate && { mode: "0600" }), readAtStart }];
}

function voterFiles(plan: DeployHostPlan): ManagedFile[] {
  const text = renderVoterFile(plan);
  if (text === null) return [];
  const file = managedFile(voterFilePath(plan), { staged: true }, plan.connection.user, text);
  return [{ ...file, yields: true }];
}

/** Hides `tailscale` from a daemon with a forwarder, which would otherwise bypass it and dial closed ports. */
function shadowFiles({ forwarded }: DeployHostPlan): ManagedFile[] {
  if (!forwarded) return [];
  const text = `#!/bin/sh\n${MANAGED}\necho "the daemon reaches its peers through the path forwarder" >&2\nexit 1\n`;
  return [{ ...plainFile(`${NO_TAILSCALE}/tailscale`, text), mode: "0755" }];
}

export function startScriptOf(plan: DeployHostPlan, manager: ServiceManager): string | null {
  return manager === "own" ? (findProvider(plan.provider)?.container?.startScript ?? null) : null;
}

/**
 * Chooses the service manager. The plan guesses it from the inventory; if that one cannot run the daemon, the one that
 * the probe found is used. `own` works in every container, so it is never overruled there.
 */
export function managerOf(plan: DeployHostPlan, options: RenderOptions): ServiceManager {
  const init = options.init ?? null;
  if (init === null || plan.supervisor === init) return plan.supervisor;
  if (init === "systemd" || init === "launchd") return init;
  return plan.supervisor === "own" || init === "none" ? "own" : init;
}

/** Returns the spec of `activate`: the release, and how its health is judged. */
export function renderActivate(plan: DeployHostPlan, options: RenderOptions): ActivatePresent {
  const release = renderRelease(plan, options);
  return {
    state: "present",
    node: plan.name,
    digest: releaseDigest(release),
    release,
    health: {
      address: reachableFromItself(plan.listen),
      port: plan.port,
      deadlineSeconds: options.deadlineSeconds ?? 120,
    },
    takeover: options.takeover ?? false,
    ...(options.source && options.daemonPaths?.[0] && { daemonPaths: options.daemonPaths }),
  };
}

/** Returns the spec, for `prepare` and `activate` alike, of a host on which nothing of ours is to stay. */
export function renderAbsent(node: string): Absent {
  return { state: "absent", node };
}

/**
 * Returns a host's secret files: the fleet's token, if there is one, and those of its parts. There may be none.
 * @param token its digest is keyed, the same that `RenderOptions.clusterToken` carries
 */
export function renderSecrets(
  plan: DeployHostPlan,
  token: { readonly text: string; readonly digest: string } | null,
  parts: readonly HostPart[] = [],
): SecretsSpec {
  const owner = plan.connection.user;
  const files = [
    ...(token
      ? [{ path: clusterTokenPath(token.digest), content: token.text, digest: token.digest, owner }]
      : []),
    ...joinParts(parts).secrets,
  ];
  return { node: plan.name, files };
}

/** Returns the keyed digest of the cluster token that a release requires, or null if it requires none. */
export function requiredToken({ secrets }: Release): string | null {
  const digests = Object.entries(secrets).filter(
    ([path, digest]) => path === clusterTokenPath(digest),
  );
  return digests[0]?.[1] ?? null;
}

/** Returns the digest that identifies a release. `startDigest` decides whether a change restarts the daemon. */
export function releaseDigest(release: Release): string {
  return shortDigest(release);
}

function renderRelease(plan: DeployHostPlan, options: RenderOptions): Release {
  const token = options.clusterToken?.required ? options.clusterToken.digest : null;
  const user = plan.connection.user;
  const manager = managerOf(plan, options);
  const part = joinParts(options.parts ?? []);
  const release = {
    manager,
    user,
    startScript: startScriptOf(plan, manager),
    launch: renderLaunch(plan, options),
    service: renderService(manager, user, part.limits, options.stopSeconds),
    files: [
      plainFile(NODE_CONF, `${MANAGED}\n${renderNodeConf(plan.nodeConf)}`),
      plainFile(NODE_ID, `${plan.name}\n`),
    ],
    secrets: {
      ...(token === null ? {} : { [clusterTokenPath(token)]: token }),
      ...secretVariables(part),
    },
  };
  return withServices(release, part.teamServices ?? []);
}

/** Returns the keyed digests, by path, of the files whose variables the launcher adds to the daemon's environment. */
function secretVariables({ secrets }: HostPart): Record<string, string> {
  const files = secrets.filter(({ path }) => path.startsWith(SECRET_ENV));
  return Object.fromEntries(files.map(({ path, digest }) => [path, digest]));
}

function renderLaunch(plan: DeployHostPlan, options: RenderOptions): Launch {
  const peers = plan.peerAddresses.filter((address) => address !== "").join(",");
  const relays = plan.relayAddresses.filter((address) => address !== "").join(",");
  const part = joinParts(options.parts ?? []);
  const first = [...(plan.forwarded ? [NO_TAILSCALE] : []), ...(part.path ?? [])];
  const argv = [
    ...(part.starter ?? []),
    VENV_PYTHON,
    "scripts/p2p_orchestrator.py",
    "--node-id",
    plan.name,
    "--host",
    plan.listen,
    "--port",
    String(plan.port),
    "--advertise-host",
    plan.advertise,
    "--advertise-port",
    String(plan.port),
    "--ringrift-path",
    plan.aiServicePath,
    // An empty value would stop the daemon's heartbeats, so without peers the flag is left out.
    ...(peers === "" ? [] : ["--peers", peers]),
    ...(relays === "" ? [] : ["--relay-peers", relays]),
    // The daemon's port check needs lsof and kills processes that do not answer on the port; that is the service manager's task.
    "--no-zombie-check",
    // The daemon's lock file for managers delays a start by ten minutes if its process ID is in use again.
    "--ignore-supervisor",
    ...(options.clusterToken?.required ? ["--require-auth"] : []),
  ];
  const more: Record<string, string> = {
    ...(options.clusterToken?.required
      ? { RINGRIFT_CLUSTER_AUTH_TOKEN_FILE: clusterTokenPath(options.clusterToken.digest) }
      : {}),
    ...(options.source ? { RINGRIFT_BUILD_VERSION: options.source.commit } : {}),
    ...part.environment,
  };
  return {
    argv,
    workingDirectory: plan.aiServicePath,
    environment: {
      HOME: plan.home,
      LANG: "C.UTF-8",
      LOGNAME: plan.connection.user,
      PATH: [...first, `${BASE}/venv/bin`, SYSTEM_PATH].join(":"),
      // Bytecode is written outside the checkout, so that it can be removed when the host leaves.
      PYTHONPYCACHEPREFIX: `${BASE}/cache/pycache`,
      PYTHONUNBUFFERED: "1",
      USER: plan.connection.user,
      // An address with a login comes from the file of secret variables.
      ...Object.fromEntries(Object.entries(plan.environment).filter(([, text]) => !hasLogin(text))),
      ...more,
    },
  };
}

/** Returns an address that the host itself can dial when the daemon listens on `listen`. */
export function reachableFromItself(listen: string): string {
  if (listen === "0.0.0.0") return "127.0.0.1";
  return listen === "::" ? "::1" : listen;
}

function plainFile(path: string, text: string): ManagedFile {
  return managedFile(path, { text }, "root", text);
}

function managedFile(path: string, file: FileContent, owner: string, text: string): ManagedFile {
  return { path, mode: "0644", owner, digest: sha256(text), ...file };
}
