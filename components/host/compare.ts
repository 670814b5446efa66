import { packAgent } from "./agent";
import { compareLinger, compareTorch, compareVenv } from "./compareJobs";
import { compareServices } from "./compareServices";
import { canonicalJson, sha256 } from "./digest";
import { compareDoubled, compareTransfers } from "./compareData";
import {
  asDrift,
  compareFirewall,
  compareSupport,
  compareTools,
  compareUnit,
  compareVersion,
} from "./compareParts";
import { type Drift } from "./drift";
import { type Facts, type FileFact } from "./facts";
import { lineDiff } from "../diff";
import { clusterTokenPath, VENV_PYTHON } from "./names";
import { compareOldDaemon, comparePlace } from "./oldDaemon";
import { commitOf } from "./restart";
import {
  type ActivatePresent,
  type ActivateSpec,
  type FactsRequest,
  type ManagedFile,
  type PrepareSpec,
  type SecretFile,
  type SecretsSpec,
} from "./spec";
import { compareLeaving } from "./join";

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
    trains: prepare.python.trains ?? false,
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

/** Returns the drift of what `prepare` manages. It is empty if `prepare` has nothing to do. */
export function comparePrepare(spec: PrepareSpec, facts: Facts): Drift[] {
  if (spec.state === "absent") return compareAbsent(facts);
  const drift: Drift[] = [];
  if (facts.python === null) {
    return [{ what: "python3", want: "installed", is: "missing" }];
  }
  if ((facts.fleetId ?? undefined) !== spec.fleetId)
    drift.push({ what: "fleet ID", want: spec.fleetId ?? "none", is: facts.fleetId ?? "none" });
  if (facts.runner !== VENV_PYTHON) {
    const is = facts.oldEnvironment?.interpreter ?? facts.runner ?? "none";
    drift.push({ what: "interpreter", want: VENV_PYTHON, is });
  }
  if (facts.lacksDataGuard) drift.push({ what: "data guard", want: "installed", is: "missing" });
  if (facts.killGuard === "missing" || facts.killGuard === "outdated")
    drift.push({ what: "kill guard", want: "installed", is: "missing" });
  if (facts.lacksObserver) drift.push({ what: "observer", want: "installed", is: "missing" });
  if (facts.lacksRootVenv) drift.push({ what: "root's venv", want: "present", is: "absent" });
  if (facts.isCopy)
    drift.push({ what: "identity", want: "its own", is: "copied with another machine's disk" });
  if (facts.needrestart) drift.push(asDrift(facts.needrestart));
  const { hostKeys } = facts;
  if (hostKeys !== null && hostKeys.fault !== null)
    drift.push({ what: "ssh host keys", want: `kept in ${hostKeys.folder}`, is: hostKeys.fault });
  for (const module of Object.keys(spec.python.required)) {
    const error = facts.missing[module];
    if (error !== undefined) drift.push({ what: `import ${module}`, want: "works", is: error });
  }
  drift.push(...compareVenv(facts), ...compareTorch(facts), ...compareLinger(facts));
  drift.push(...compareSwitch(facts), ...compareFiles(spec.files, facts));
  drift.push(
    ...compareVersion(facts),
    ...compareDoubled(spec, facts),
    ...compareTransfers(spec, facts),
    ...compareLeaving(spec, facts),
    ...compareTools(spec, facts),
    ...compareSupport(spec, facts),
    ...(facts.proxy?.changes ?? []).map(asDrift),
    ...compareFirewall(spec, facts),
    ...(facts.upkeep?.changes ?? []).map(({ what, want, is }) => ({ what, want, is })),
    ...(spec.dropsSecrets ? leftoverSecrets([], facts) : []),
  );
  if (spec.source && facts.source?.commit !== spec.source.commit) {
    const obstacles = (facts.obstacles ?? []).map(({ text }) => text);
    const remarks = [...(facts.source?.dirty ? [LOCAL_CHANGES] : []), ...obstacles];
    drift.push({
      what: "source",
      want: spec.source.commit,
      is: facts.source ? facts.source.commit : "no checkout",
      ...(remarks.length > 0 ? { detail: remarks.join("\n") } : {}),
    });
  }
  return drift;
}

/**
 * Returns the drift of what `activate` manages. It is empty if the wanted release runs, is healthy and starts at boot.
 */
export function compareActivate(spec: ActivateSpec, facts: Facts): Drift[] {
  if (spec.state === "absent") return compareAbsent(facts);
  const { release } = spec;
  const drift: Drift[] = [];
  if (facts.release.current !== spec.digest) {
    drift.push({ what: "release", want: spec.digest, is: facts.release.current ?? "none" });
  } else if (!facts.release.intact) {
    drift.push({
      what: "release",
      want: spec.digest,
      is: "its files were changed",
      ...edits(spec, facts),
    });
  } else if (facts.release.runs === false) {
    drift.push({ what: "process", want: spec.digest, is: "started from another release" });
  }
  const service = { path: "service", digest: sha256(release.service), mode: "0644", owner: "root" };
  const files = compareFiles([{ ...service, text: release.service }, ...release.files], facts);
  // The path of the service's text depends on the host, so facts report it under this name.
  const renamed = (what: string): string => what.replace(/^service(?= mode$|$)/, "service file");
  drift.push(...files.map((item) => ({ ...item, what: renamed(item.what) })));
  // A new commit is a new release, which is listed already; a missing checkout is made by `prepare`.
  const [want, is] = [commitOf(release), facts.source?.commit];
  if (facts.release.current === spec.digest && want && is && want !== is)
    drift.push({ what: "source", want, is });
  drift.push(...compareSwitch(facts));
  drift.push(...compareVenv(facts));
  drift.push(...compareDaemon(spec.node, facts), ...compareServices(release, facts));
  if (!facts.oldDaemon) drift.push(...comparePlace(spec, facts));
  if (spec.takeover) {
    for (const { kind, id, dependents } of facts.competitors) {
      const want = dependents?.length
        ? `disabled, without stopping ${dependents.join(", ")}`
        : "disabled";
      drift.push({ what: `${kind} ${id}`, want, is: "competes for the daemon" });
    }
    if (facts.oldDaemon) drift.push(...compareOldDaemon(spec, facts.oldDaemon));
  }
  return drift;
}

/** Reports an unfinished switch as drift, because it may still be undone, and then has to be prepared again. */
function compareSwitch({ release }: Facts): Drift[] {
  return release.unfinished ? [{ what: "switch", want: "finished", is: "unfinished" }] : [];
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
  return rest.map((what): Drift => ({ what, want: "absent", is: "present" }));
}

function compareSecret(file: SecretFile, facts: Facts): Drift[] {
  const found = facts.secrets[file.path];
  if (found === undefined) return [{ what: file.path, want: "present", is: "absent" }];
  if (found.digest !== file.digest) {
    return [{ what: file.path, want: "current", is: found.digest === null ? "edited" : "older" }];
  }
  const want = `0600 ${file.owner}`;
  const is = `${found.mode} ${found.owner}`;
  return want === is ? [] : [{ what: `${file.path} mode`, want, is }];
}

function compareAbsent(facts: Facts): Drift[] {
  return facts.traces.map((path) => ({ what: path, want: "absent", is: "present" }));
}

/** Returns whether we must not overwrite a file, because it is not ours, or was edited since we wrote it. */
export function isYielded(file: ManagedFile, found: FileFact | undefined): boolean {
  if (file.yields !== true || found === undefined || found.digest === file.digest) return false;
  return found.digest === null || found.digest !== found.madeFrom;
}

function compareFiles(files: readonly ManagedFile[], facts: Facts): Drift[] {
  return files.flatMap((file): Drift[] => {
    const found = facts.files[file.path];
    if (found === undefined) return [{ what: file.path, want: "present", is: "absent" }];
    if (isYielded(file, found)) return [];
    if (found.kind !== "file") return [{ what: file.path, want: "a file", is: `a ${found.kind}` }];
    const drift: Drift[] = [];
    if (found.digest !== file.digest) {
      drift.push({ what: file.path, want: file.digest.slice(0, 12), ...difference(file, found) });
    }
    const want = `${file.mode} ${file.owner}`;
    const is = `${found.mode} ${found.owner}`;
    if (want !== is) drift.push({ what: `${file.path} mode`, want, is });
    return drift;
  });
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

function compareService(facts: Facts): Drift[] {
  const { service } = facts;
  if (service === null) return [{ what: "service", want: "running", is: "absent" }];
  const drift: Drift[] = [];
  if (service.state !== "running") {
    const why = facts.lastError ?? service.detail;
    drift.push({
      what: "service",
      want: "running",
      is: `${service.state}${why ? `: ${why}` : ""}`,
    });
  }
  // Without a start script there is nothing to repair: the report has a note instead of drift.
  if (service.enabled === false && service.boot !== null) {
    drift.push({ what: "start at boot", want: "enabled", is: `not enabled in ${service.boot}` });
  }
  drift.push(...compareUnit("service file", service));
  return drift;
}

function compareHealth(node: string, facts: Facts): Drift[] {
  const foreign = facts.port.find((owner) => !owner.ours);
  if (foreign) {
    return [{ what: "port", want: "ours", is: `blocked by ${foreign.name}` }];
  }
  if (facts.service?.state !== "running") return [];
  const { health, status } = facts;
  if (health === null || health.status !== 200) {
    return [{ what: "/health", want: "200", is: health?.error ?? `status ${health?.status ?? 0}` }];
  }
  // `healthy: false` means busy (disk, memory, load), so only identity counts.
  if (health.nodeId !== node) {
    return [{ what: "/health node_id", want: node, is: health.nodeId ?? "none" }];
  }
  if (status !== null && status.nodeId !== node) {
    return [{ what: "/status node_id", want: node, is: status.error ?? status.nodeId ?? "none" }];
  }
  return [];
}
