import { lineDiff } from "../shared/diff";
import { packAgent } from "./agent";
import { compareDoubled, compareTransfers } from "./compareData";
import { compareLinger, compareTorch, compareVenv } from "./compareJobs";
import {
  compareFirewall,
  compareSupport,
  compareTools,
  compareUnit,
  compareVersion,
} from "./compareParts";
import { compareServices } from "./compareServices";
import { canonicalJson, sha256 } from "./digest";
import {
  damaged,
  differs,
  type Drift,
  type DriftSubject,
  missing,
  reported,
  unwanted,
} from "./drift";
import { type Facts, type FileFact } from "./facts";
import { compareLeaving } from "./join";
import { clusterTokenPath, VENV_PYTHON } from "./names";
import { compareOldDaemon, comparePlace } from "./oldDaemon";
import { commitOf } from "./restart";
import {
  type ActivatePresent,
  type ActivateSpec,
  type FactsRequest,
  type ManagedFile,
  type PreparePresent,
  type PrepareSpec,
  type SecretFile,
  type SecretsSpec,
} from "./spec";

export { type Drift } from "./drift";

const LOCAL_CHANGES =
  "has local changes, which are kept; they hold the host only if the new commit touches their paths";

/** Returns the request for the facts that a probe has to collect, so that they can be compared with the specs. */
export function factsRequest(
  prepare: PrepareSpec,
  activate: ActivateSpec,
  secrets: SecretsSpec | null,
): FactsRequest {
  const common = { node: prepare.node, agent: packAgent().digest };
  if (prepare.state === "absent" || activate.state === "absent") {
    return {
      ...common,
      aiServicePath: null,
      interpreter: "python3",
      imports: [],
      user: "root",
      files: [],
      service: null,
      secrets: [],
      manager: null,
      startScript: null,
      release: null,
      address: "127.0.0.1",
      port: 8770,
      source: null,
      tools: [],
      services: [],
      firewall: null,
    };
  }
  return {
    ...common,
    aiServicePath: prepare.aiServicePath,
    interpreter: prepare.python.interpreter,
    imports: [...Object.keys(prepare.python.required), ...Object.keys(prepare.python.wanted)],
    python: prepare.python,
    ...(prepare.addressTokens && { addressTokens: prepare.addressTokens }),
    daemonVariables: Object.fromEntries(
      Object.entries(activate.release.launch.environment).filter(
        ([name, value]) => name === "PATH" || value === "",
      ),
    ),
    user: prepare.python.user,
    files: [...prepare.files, ...activate.release.files].map((file) => ({
      path: file.path,
      digest: file.digest,
      staged: "staged" in file,
    })),
    readAtStart: prepare.files.find((file) => file.readAtStart)?.readAtStart,
    service: sha256(activate.release.service),
    secrets: secrets?.files.map((file) => file.path) ?? [],
    manager: activate.release.manager,
    startScript: activate.release.startScript,
    release: activate.digest,
    address: activate.health.address,
    port: activate.health.port,
    source: prepare.source?.path ?? null,
    ...(prepare.source ? { commit: prepare.source.commit } : {}),
    ...(activate.daemonPaths && { daemonPaths: activate.daemonPaths }),
    ...(activate.takeover ? { takeover: true } : {}),
    tools: prepare.tools.map(({ name }) => name),
    firewall: prepare.firewall,
    ...(prepare.transfers ? { transfers: prepare.transfers } : {}),
    services: prepare.services.map(({ name, service, ready }) => ({
      name,
      service: sha256(service),
      ready,
    })),
  };
}

const OTHER: DriftSubject = { kind: "other" };
const PYTHON: DriftSubject = { kind: "python" };
const RELEASE: DriftSubject = { kind: "release" };
const DAEMON: DriftSubject = { kind: "daemon" };
const DAEMON_SERVICE: DriftSubject = { kind: "daemon-service" };

/** Returns the drift of what `prepare` manages. It is empty if `prepare` has nothing to do. */
export function comparePrepare(spec: PrepareSpec, facts: Facts): Drift[] {
  if (spec.state === "absent") return compareAbsent(facts);
  if (facts.python === null) return [missing(PYTHON, "python3", "installed", "missing")];
  return [
    ...compareOwner(spec, facts),
    ...compareInterpreter(facts),
    ...compareMachine(facts),
    ...compareImports(spec, facts),
    ...compareVenv(facts),
    ...compareTorch(facts),
    ...compareLinger(facts),
    ...compareSwitch(facts),
    ...spec.files.flatMap((file) => compareFile(file, facts)),
    ...compareVersion(facts),
    ...compareDoubled(spec, facts),
    ...compareTransfers(spec, facts),
    ...compareLeaving(spec, facts),
    ...compareTools(spec, facts),
    ...compareSupport(spec, facts),
    ...compareProxy(facts),
    ...compareFirewall(spec, facts),
    ...compareUpkeep(facts),
    ...(spec.dropsSecrets ? leftoverSecrets([], facts) : []),
    ...compareCheckout(spec, facts),
  ];
}

function compareOwner({ fleetId, stack }: PreparePresent, facts: Facts): Drift[] {
  const compare = (what: string, want?: string, is?: string | null): Drift[] =>
    want === (is ?? undefined)
      ? []
      : [(is ? differs : missing)({ kind: "owner" }, what, want ?? "none", is ?? "none")];
  // A first installation records the stack without saying so.
  const isNew = facts.release.current === null && !facts.stack;
  return [
    ...compare("fleet ID", fleetId, facts.fleetId),
    ...(isNew || stack === undefined ? [] : compare("stack", stack, facts.stack)),
  ];
}

function compareInterpreter(facts: Facts): Drift[] {
  const drift: Drift[] = [];
  if (facts.runner !== VENV_PYTHON) {
    const found = facts.oldEnvironment?.interpreter ?? facts.runner;
    drift.push((found ? differs : missing)(PYTHON, "interpreter", VENV_PYTHON, found ?? "none"));
  }
  if (facts.lacksDataGuard) drift.push(missing(OTHER, "data guard", "installed", "missing"));
  if (facts.killGuard === "missing" || facts.killGuard === "outdated")
    drift.push(missing(OTHER, "kill guard", "installed", "missing"));
  if (facts.lacksPortGuard) drift.push(missing(OTHER, "port guard", "installed", "missing"));
  if (facts.lacksObserver)
    drift.push(missing({ kind: "other", name: "observer" }, "observer", "installed", "missing"));
  if (facts.lacksRootVenv) drift.push(missing(PYTHON, "root's venv", "present"));
  return drift;
}

function compareMachine({ isCopy, needrestart, hostKeys }: Facts): Drift[] {
  const drift: Drift[] = [];
  if (isCopy)
    drift.push(differs(OTHER, "identity", "its own", "copied with another machine's disk"));
  if (needrestart) drift.push(reported(OTHER, needrestart));
  if (hostKeys !== null && hostKeys.fault !== null) {
    const want = `kept in ${hostKeys.folder}`;
    drift.push(differs({ kind: "host-keys" }, "ssh host keys", want, hostKeys.fault));
  }
  return drift;
}

function compareImports({ python }: PreparePresent, facts: Facts): Drift[] {
  return Object.keys(python.required).flatMap((module) => {
    const error = facts.missing[module];
    return error === undefined ? [] : differs(PYTHON, `import ${module}`, "works", error);
  });
}

function compareProxy({ proxy }: Facts): Drift[] {
  return (proxy?.changes ?? []).map((change) => reported(OTHER, change));
}

function compareUpkeep({ upkeep }: Facts): Drift[] {
  return (upkeep?.changes ?? []).map(({ part, name, ...change }) => {
    const kind = part === "sources" ? "sources" : part === "packages" ? "python" : "other";
    return reported({ kind, ...(name && { name }), isDamage: part !== undefined }, change);
  });
}

function compareCheckout({ source }: PreparePresent, facts: Facts): Drift[] {
  if (!source || facts.source?.commit === source.commit) return [];
  const is = facts.source?.commit ?? "no checkout";
  const obstacles = (facts.obstacles ?? []).map(({ text }) => text);
  const detail = [...(facts.source?.dirty ? [LOCAL_CHANGES] : []), ...obstacles].join("\n");
  return [
    { ...differs({ kind: "commit" }, "source", source.commit, is), ...(detail && { detail }) },
  ];
}

/**
 * Returns the drift of what `activate` manages. It is empty if the wanted release runs, is healthy and starts at boot.
 */
export function compareActivate(spec: ActivateSpec, facts: Facts): Drift[] {
  if (spec.state === "absent") return compareAbsent(facts);
  return [
    ...compareRelease(spec, facts),
    ...compareServiceFile(spec, facts),
    ...spec.release.files.flatMap((file) => compareFile(file, facts)),
    ...compareMovedCheckout(spec, facts),
    ...compareSwitch(facts),
    ...compareVenv(facts),
    ...compareDaemon(spec.node, facts),
    ...compareServices(spec.release, facts),
    ...(facts.oldDaemon ? [] : comparePlace(spec, facts)),
    ...(spec.takeover ? compareCompetitors(facts) : []),
    ...(spec.takeover && facts.oldDaemon ? compareOldDaemon(spec, facts.oldDaemon) : []),
  ];
}

function compareRelease(spec: ActivatePresent, facts: Facts): Drift[] {
  const { current, intact, runs } = facts.release;
  if (current === null) return [missing(RELEASE, "release", spec.digest, "none")];
  if (current !== spec.digest) return [differs(RELEASE, "release", spec.digest, current)];
  if (!intact) {
    const drift = damaged(RELEASE, "release", spec.digest, "its files were changed");
    return [{ ...drift, ...edits(spec, facts) }];
  }
  return runs === false
    ? [differs(DAEMON, "process", spec.digest, "started from another release")]
    : [];
}

/** The path of the service's text depends on the host, so facts report it under the name `service`. */
function compareServiceFile(
  { release: { service: text } }: ActivatePresent,
  facts: Facts,
): Drift[] {
  const file = { path: "service", digest: sha256(text), mode: "0644", owner: "root", text };
  return compareFile(file, facts, DAEMON_SERVICE, "service file");
}

/** A new commit is a new release, which is listed already; a missing checkout is made by `prepare`. */
function compareMovedCheckout({ release, digest }: ActivatePresent, facts: Facts): Drift[] {
  const [want, is] = [commitOf(release), facts.source?.commit];
  const hasMoved = facts.release.current === digest && want && is && want !== is;
  return hasMoved ? [differs({ kind: "commit" }, "source", want, is)] : [];
}

function compareCompetitors({ competitors }: Facts): Drift[] {
  return competitors.map(({ kind, id, dependents }) => {
    const want = dependents?.length
      ? `disabled, without stopping ${dependents.join(", ")}`
      : "disabled";
    return differs({ kind: "other", name: id }, `${kind} ${id}`, want, "competes for the daemon");
  });
}

/** Reports an unfinished switch as drift, because it may still be undone, and then has to be prepared again. */
function compareSwitch({ release }: Facts): Drift[] {
  return release.unfinished ? [differs(DAEMON, "switch", "finished", "unfinished")] : [];
}

/** Describes the manual edits of a release's files. */
function edits({ release }: ActivatePresent, facts: Facts): Pick<Drift, "detail"> {
  const { altered, text } = facts.release;
  const lines = altered.map(({ what, is, detail }) => detail ?? `${what}: ${is}`);
  // In Python's notation with sorted keys, as on the host.
  const written = JSON.stringify(JSON.parse(canonicalJson(release)), null, 1);
  if (text !== null) lines.push(lineDiff(text.trimEnd(), written));
  return lines.length === 0 ? {} : { detail: lines.join("\n") };
}

/**
 * Returns the drift of the secret files. It is empty if all have the wanted content, mode and owner.
 * @param required the digest of the token that the host's release is to require, whose file has to stay even if it is
 * from an earlier run
 */
export function compareSecrets(
  spec: SecretsSpec,
  facts: Facts,
  required: string | null = null,
): Drift[] {
  const stays = required === null ? [] : [clusterTokenPath(required)];
  const wanted = [...stays, ...spec.files.map(({ path }) => path)];
  return [
    ...leftoverSecrets(wanted, facts),
    ...spec.files.flatMap((file) => compareSecret(file, facts)),
  ];
}

function leftoverSecrets(wanted: readonly string[], facts: Facts): Drift[] {
  const rest = Object.keys(facts.secrets).filter((path) => !wanted.includes(path));
  return rest.map((name) => unwanted({ kind: "secret", name }, name));
}

function compareSecret({ path, digest, owner }: SecretFile, facts: Facts): Drift[] {
  const [secret, found] = [{ kind: "secret", name: path } as const, facts.secrets[path]];
  if (found === undefined) return [missing(secret, path, "present")];
  if (found.digest === null) return [damaged(secret, path, "current", "edited")];
  if (found.digest !== digest) return [differs(secret, path, "current", "older")];
  const [want, is] = [`0600 ${owner}`, `${found.mode} ${found.owner}`];
  return want === is ? [] : [differs(secret, `${path} mode`, want, is)];
}

function compareAbsent(facts: Facts): Drift[] {
  return facts.traces.map((name) => unwanted({ kind: "file", name }, name));
}

/** Returns whether we must not overwrite a file, because it is not ours, or was edited since we wrote it. */
export function isYielded(file: ManagedFile, found: FileFact | undefined): boolean {
  if (file.yields !== true || found === undefined || found.digest === file.digest) return false;
  return found.digest === null || found.digest !== found.madeFrom;
}

function compareFile(
  file: ManagedFile,
  facts: Facts,
  subject: DriftSubject = { kind: "file", name: file.path },
  what = file.path,
): Drift[] {
  const found = facts.files[file.path];
  if (found === undefined) return [missing(subject, what, "present")];
  if (isYielded(file, found)) return [];
  if (found.kind !== "file") return [differs(subject, what, "a file", `a ${found.kind}`)];
  const drift: Drift[] = [];
  if (found.digest !== file.digest) {
    const { is, ...edited } = difference(file, found);
    const content = { ...subject, isOfContent: true } as const;
    drift.push({ ...differs(content, what, file.digest.slice(0, 12), is), ...edited });
  }
  const [want, is] = [`${file.mode} ${file.owner}`, `${found.mode} ${found.owner}`];
  if (want !== is) drift.push(differs(subject, `${what} mode`, want, is));
  return drift;
}

function difference(file: ManagedFile, found: FileFact): Pick<Drift, "is" | "detail"> {
  if (found.digest === null) return { is: "unreadable" };
  const digest = found.digest.slice(0, 12);
  if (found.digest === found.madeFrom) return { is: `older: ${digest}` };
  const detail =
    "staged" in file
      ? found.edits
      : found.text === undefined
        ? undefined
        : lineDiff(found.text, file.text);
  return { is: `edited: ${digest}`, ...(detail === undefined ? {} : { detail }) };
}

/** Returns the drift of the daemon's service and answers. There is some whenever `stateOf` does not say HEALTHY. */
export function compareDaemon(node: string, facts: Facts): Drift[] {
  return [...compareService(facts), ...compareHealth(node, facts)];
}

function compareService({ service, lastError }: Facts): Drift[] {
  if (service === null) return [missing(DAEMON, "service", "running")];
  const drift: Drift[] = [];
  if (service.state !== "running") {
    const why = lastError ?? service.detail;
    drift.push(damaged(DAEMON, "service", "running", `${service.state}${why ? `: ${why}` : ""}`));
  }
  // Without a start script there is nothing to repair: the report has a note instead of drift.
  if (service.enabled === false && service.boot !== null) {
    const is = `not enabled in ${service.boot}`;
    drift.push(damaged(DAEMON_SERVICE, "start at boot", "enabled", is));
  }
  return [...drift, ...compareUnit(DAEMON_SERVICE, "service file", service)];
}

function compareHealth(node: string, facts: Facts): Drift[] {
  const foreign = facts.port.find((owner) => !owner.ours);
  if (foreign) return [differs(DAEMON, "port", "ours", `blocked by ${foreign.name}`)];
  if (facts.service?.state !== "running") return [];
  const { health, status } = facts;
  if (health === null || health.status !== 200)
    return [differs(DAEMON, "/health", "200", health?.error ?? `status ${health?.status ?? 0}`)];
  // `healthy: false` means busy (disk, memory, load), so only identity counts.
  if (health.nodeId !== node)
    return [differs(DAEMON, "/health node_id", node, health.nodeId ?? "none")];
  if (status !== null && status.nodeId !== node)
    return [differs(DAEMON, "/status node_id", node, status.error ?? status.nodeId ?? "none")];
  return [];
}
