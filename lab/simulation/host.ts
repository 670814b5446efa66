/** One host in memory: what is installed on it, and what the agent's phases do to that. contract.test.ts holds it to a real one. */

import { inflateSync } from "node:zlib";
import { type PendingRequest } from "../../components/features/busy/request";
import { packAgent } from "../../components/host/agent";
import { shortDigest } from "../../components/host/digest";
import { type Facts } from "../../components/host/facts";
import { type RunningJob } from "../../components/host/facts/jobs";
import { codeDigest } from "../../components/host/facts/prepared";
import { FORWARDER_SERVICE, NODES, SETTINGS } from "../../components/host/forwarderNames";
import { type JoinSpec } from "../../components/host/join";
import { type Phase } from "../../components/host/remoteText";
import { commitOf, SERVICE_RESTART, startDigest, withCommit } from "../../components/host/restart";
import {
  type ActivatePresent,
  type ActivateSpec,
  type ManagedFile,
  type PreparePresent,
  type PrepareSpec,
  type PythonSpec,
  type Release,
  type RestartRequest,
  type SecretFile,
  type SecretsSpec,
} from "../../components/host/spec";
import { carry, fallbackOf, withSecrets } from "./carry";
import { PendingSwitch, type View } from "./pendingSwitch";
import { Releases, type Version } from "./releases";
import { type Canary, compare, type Failure, staysUntried } from "./soak";
import { SOUND_HOST } from "./soundHost";

/** What a seeded test picks from. The last five are faults of the daemon or its checkout. */
export const FAULTS = ["off", "no SSH", "stopped", "silent", "training", "port", "lock"] as const;
export type Fault =
  | (typeof FAULTS)[number]
  /** A new release does not start there. */
  | "bad release"
  /** The session ends during `activate`, which goes on. */
  | "lost session"
  /** New firewall rules keep the controller out. */
  | "locked out"
  /** It cannot reach the repository, which no probe shows. */
  | "no fetch"
  /** A file that every commit changes was edited there. A probe shows that only for a commit that the host has. */
  | "local work"
  /** Its GPU is busy, also after a restart, so it asks for no work. */
  | "busy"
  /** Its daemon evaluates a model, which shows only behind a forwarder. */
  | "evaluation"
  | "full disk";

export const NO_SPACE = "No space left on device";
const LOCK = ".git/index.lock belongs to another git";
const LOCAL_WORK = "the checkout has local changes that the commit would replace";
export const TRAINING: RunningJob = {
  pid: 9,
  kind: "training",
  program: "app.training.train",
  startedAt: SOUND_HOST.at,
  ageSeconds: 60,
  accounted: true,
  endsWithDaemon: true,
};
const EVALUATION: RunningJob = { ...TRAINING, kind: "evaluation", program: "5e1f0c2a" };

export interface Device {
  readonly spec: JoinSpec;
  readonly address: string;
}

/** The part of a verdict that a phase decides. */
export type Answer = Readonly<Record<string, unknown>>;

type Request = Readonly<Record<string, unknown>> & {
  readonly details?: string;
  readonly enclosed?: Readonly<Record<string, string>>;
};

/** A failure stays the last run while these phases follow it. */
const LATER_PHASES: Readonly<Record<string, readonly string[]>> = {
  prepare: ["secrets", "join", "disarm"],
  join: ["activate", "disarm"],
};

const failed = (error: string): Answer => ({ ok: false, error });

const heldBySource = (error: string): Answer => ({
  ...failed(`source: ${error}`),
  steps: [{ name: "source", status: "held", error }],
});

const EXITED: Failure = { step: "service health", error: "the daemon has exited", check: "health" };

/** Identifies a venv by what it is built from. */
export const packagesOf = (python: PythonSpec | undefined): string =>
  shortDigest([python?.interpreter, python?.requirements]);

export const leads = (host: SimulatedHost): boolean =>
  host.setting("RINGRIFT_IS_COORDINATOR") === "true";

export class SimulatedHost {
  agent: string | null = null;
  /** The digest of the agent that commands start, if the program is of another version. */
  expectedAgent: string | undefined;
  /** True for a venv of 0.5.0, until the agent is staged or `prepare` begins. */
  lacksDataGuard = false;
  /** True for a container whose /var/log was emptied, until `prepare` runs. */
  hasDeletedLogs = false;
  /** Says whether the daemon that ran at the takeover would start again. It is undefined if none ran. */
  oldDaemonStarts: boolean | undefined;
  /** Staged texts by digest. */
  readonly contents = new Map<string, string>();
  prepared: PreparePresent | undefined;
  secrets: readonly SecretFile[] = [];
  private wantedSecrets: readonly SecretFile[] = [];
  device: Device | undefined;
  active: Version | undefined;
  /** The commit of its checkout. */
  commit: string | null = null;
  /** The values of the inventory that its daemon read when it was started. */
  startedWith: ManagedFile["readAtStart"];
  releases = new Releases();
  readonly pending = new PendingSwitch();
  /** As a leader, it says so in its answers to pings. */
  refusesClaims = false;
  /** A `prepare` that fails, and every switch, discards the staged commit. */
  private isStaged = false;
  private switchedAt = -Infinity;
  private rolledBackAt = -Infinity;
  lastRun: Facts["lastRun"] = null;
  readonly fetched = new Set<string | null>();
  /** What the dead-man timer puts back, while it runs. */
  armed: { readonly before: PreparePresent | undefined } | undefined;

  constructor(
    readonly name: string,
    readonly hostKey: string,
    private readonly world: {
      readonly faults: Map<string, Fault>;
      readonly idleCommits?: ReadonlySet<string | null>;
      readonly crashes?: (release: Release) => boolean;
      readonly sameCode?: ReadonlyMap<string, string>;
      readonly started: string[];
      all?(): SimulatedHost[];
      /** @returns why the tailnet refuses the key */
      redeem(key: string): Promise<string | undefined>;
      addressOf(name: string): string;
    },
  ) {}

  get fault(): Fault | undefined {
    return this.world.faults.get(this.name);
  }

  get answers(): boolean {
    const isDown = ["off", "stopped", "silent", "port"].includes(this.fault ?? "");
    return this.active !== undefined && !isDown;
  }

  get wantsWork(): boolean {
    const isIdle = this.world.idleCommits?.has(this.commit);
    const isBusy = ["training", "evaluation", "busy"].includes(this.fault ?? "");
    return this.answers && !leads(this) && !isBusy && !isIdle;
  }

  /** Returns a digest of what a commit has in `p2p:daemonPaths`. */
  daemonCodeOf(commit: string | null): string | null {
    return commit && shortDigest(this.world.sameCode?.get(commit) ?? commit);
  }

  get jobs(): RunningJob[] {
    if (this.fault === "training") return [TRAINING];
    return this.fault === "evaluation" && this.text(SETTINGS) ? [EVALUATION] : [];
  }

  get tracksJobs(): boolean {
    return this.text(SETTINGS)?.includes("tracksJobs") ?? false;
  }

  /** Says what `prepare` has left ready for the next restart. */
  get staged(): Facts["prepared"] {
    const { prepared } = this;
    if (!prepared?.source || prepared.source.commit === this.commit) return null;
    return this.isStaged ? { digest: codeDigest(prepared), hasCommit: true, hasVenv: false } : null;
  }

  /** Does what the forwarder has the agent do at intervals. */
  lookAtPendingSwitch(): void {
    if (this.fault === "off") return;
    this.pending.look(this.view, (request) => {
      const answer =
        "returnsTo" in request
          ? this.rollBack(request.spec)
          : this.activate(withSecrets(request.spec, this.releases.awaitedSecrets));
      return answer["ok"] === true;
    });
  }

  /** Returns whether the checkout has the commit of the last `prepare`, or that is still staged. */
  private get isPrepared(): boolean {
    return this.isStaged || (this.prepared?.source?.commit ?? this.commit) === this.commit;
  }

  private get view(): View {
    const planned = (JSON.parse(this.text(NODES) ?? "{}") as { leader?: { node: string } }).leader;
    const leader = this.world.all?.().find((one) => one.name === planned?.node && one.answers);
    return {
      release: this.active?.digest ?? null,
      commit: this.active ? commitOf(this.active.release) : null,
      previous: this.active && this.releases.facts(this.active).previous?.digest,
      code: this.prepared && this.isPrepared ? codeDigest(this.prepared) : undefined,
      isUp: this.answers,
      hasJob: this.jobs.length > 0,
      leader: leader && {
        name: leader.name,
        commit: leader.commit,
        deploy: leader.releases.deploy,
        rolledBackAt: leader.rolledBackAt,
        switchedAt: leader.switchedAt,
        isInDoubt: leader.refusesClaims,
      },
    };
  }

  /** Says what keeps its checkout from moving to this commit, as far as it can tell without fetching. */
  obstacleTo(commit: string | null | undefined): string | undefined {
    if (!commit || this.commit === null || commit === this.commit) return undefined;
    if (this.fault === "local work" && this.fetched.has(commit)) return LOCAL_WORK;
    return this.fault === "lock" ? LOCK : undefined;
  }

  /** Returns the values that a daemon would read from its copy of the inventory now. */
  get readAtStart(): ManagedFile["readAtStart"] {
    return this.prepared?.files.find((file) => file.readAtStart)?.readAtStart;
  }

  /** Returns a variable of the daemon that runs, or would run. */
  setting(variable: string): string {
    return this.active?.release.launch.environment[variable] ?? "";
  }

  /** Returns the text of an installed file. */
  text(path: string): string | undefined {
    const files = [...(this.prepared?.files ?? []), ...(this.active?.release.files ?? [])];
    const file = files.find((one) => one.path === path);
    if (file) return "text" in file ? file.text : this.contents.get(file.digest);
    return this.secrets.find((one) => one.path === path)?.content;
  }

  /** Keeps packed texts. Of the earlier ones, only those stay from which a file was made. */
  receive(contents: Readonly<Record<string, string>>): void {
    const placed = this.prepared?.files.map(({ digest }) => digest) ?? [];
    for (const digest of this.contents.keys())
      if (!placed.includes(digest)) this.contents.delete(digest);
    for (const [digest, packed] of Object.entries(contents))
      this.contents.set(digest, inflateSync(Buffer.from(packed, "base64")).toString());
  }

  async run(phase: Phase, request: Request): Promise<Answer> {
    if (this.agent !== (this.expectedAgent ?? packAgent().digest))
      return failed("the agent was not staged");
    if (this.fault === "full disk") return failed(NO_SPACE);
    const { releases } = this;
    if (request["fleetRecord"])
      releases.fleetRecord = { ...releases.fleetRecord, ...request["fleetRecord"] };
    if (phase === "pending") return this.setPending(request as unknown as PendingRequest);
    if (request.enclosed) this.receive(request.enclosed);
    const details = this.contents.get(request.details ?? "");
    if (request.details !== undefined && details === undefined)
      return failed("its details were not staged");
    const spec: unknown = {
      ...request,
      enclosed: undefined,
      fleetRecord: undefined,
      ...(JSON.parse(details ?? "{}") as object),
    };
    const answer = await this.perform(phase, spec);
    const { ok, error = null } = answer as { ok: boolean; error?: string };
    if (this.lastRun?.ok === false && LATER_PHASES[this.lastRun.phase]?.includes(phase))
      return answer;
    this.lastRun = this.agent === null ? null : { id: "run", phase, at: SOUND_HOST.at, ok, error };
    return answer;
  }

  private perform(phase: Phase, spec: unknown): Answer | Promise<Answer> {
    if (phase === "fetch") return this.fetch((spec as PreparePresent).source?.commit ?? null);
    if (phase === "prepare") return this.prepare(spec as PrepareSpec);
    if (phase === "secrets") return this.writeSecrets(spec as SecretsSpec);
    if (phase === "join") return this.join(spec as JoinSpec & { key: string | null });
    if (phase === "activate") return this.activate(spec as ActivateSpec);
    if (phase === "rollback") return this.rollBack(spec as RestartRequest);
    if (phase === "restart") return this.restart(spec as RestartRequest);
    return phase === "disarm" ? { ok: true } : failed(`${phase} is not simulated`);
  }

  private fetch(commit: string | null): Answer {
    if (this.fault === "no fetch" && !this.fetched.has(commit))
      return failed("source: git: exit 128: the repository does not answer");
    return { ok: true, daemonCode: this.daemonCodeOf(commit) };
  }

  /** Returns the commit in use, if this release differs from it only outside `p2p:daemonPaths`. */
  private sameAs(spec: ActivateSpec): string | undefined {
    const { active, commit } = this;
    if (spec.state === "absent" || !spec.daemonPaths || !active || !commit) return undefined;
    const wanted = commitOf(spec.release);
    const startsAlike =
      startDigest(active.release) === startDigest(withCommit(spec.release, commit));
    const isSame = wanted !== commit && this.daemonCodeOf(wanted) === this.daemonCodeOf(commit);
    return startsAlike && isSame ? commit : undefined;
  }

  private setPending(request: PendingRequest): Answer {
    const isOutdated = request.action === "arm" && !this.tracksJobs;
    if ("needsCommit" in request && !request.needsCommit) this.discardStagedCommit();
    const refusal = isOutdated
      ? "its forwarder is outdated"
      : this.pending.receive(request, this.view);
    if (refusal !== undefined) return failed(refusal);
    this.releases.record(request.action === "arm" ? request.spec.deploy : request.deploy);
    if (request.action === "record" && request.awaitedSecrets !== undefined)
      this.releases.awaitedSecrets = request.awaitedSecrets;
    if (request.action === "cancel") this.releases.keep(request.verdicts ?? []);
    return { ok: true, release: this.active?.digest };
  }

  private discardStagedCommit(): void {
    const { prepared, commit } = this;
    if (!prepared?.source || commit === null) return;
    [this.prepared, this.isStaged] = [
      { ...prepared, source: { ...prepared.source, commit } },
      false,
    ];
  }

  private prepare(given: PrepareSpec & { readonly keepsStaged?: boolean }): Answer {
    const wasStaged = this.isStaged;
    this.isStaged = false;
    this.lacksDataGuard = false;
    if (given.state === "absent") return { ok: true };
    const { source = null, python = given.python } = this.prepared ?? {};
    const spec = given.keepsStaged ? { ...given, source, python } : given;
    this.hasDeletedLogs = false;
    const failure = given.keepsStaged ? undefined : this.stageCode(given.source?.commit ?? null);
    // A host with a release still gets everything else.
    if (failure && this.active) this.prepare({ ...given, keepsStaged: true });
    if (failure) return failure;
    const lacking = spec.files.find((file) => "staged" in file && !this.contents.has(file.digest));
    if (lacking) return failed(`${lacking.path} was not staged`);
    const before = this.prepared;
    [this.prepared, this.isStaged] = [spec, wasStaged || !given.keepsStaged];
    // An existing checkout moves only when the daemon restarts.
    this.commit ??= spec.source?.commit ?? null;
    if (spec.dropsSecrets) this.secrets = [];
    if (!spec.services.some(({ name }) => name === "tailscaled")) this.device = undefined;
    const isNew = JSON.stringify(spec.firewall) !== JSON.stringify(before?.firewall);
    if (spec.firewall && isNew) this.armed = { before };
    return { ok: true, steps: ["files"], ...(this.armed && { armed: ["firewall"] }) };
  }

  /** A file that the running release needs stays until that release goes. */
  /** Fetches the commit, and returns the answer if that fails, or the checkout could not take it. */
  private stageCode(commit: string | null): Answer | undefined {
    const fetched = this.fetch(commit);
    if (!fetched["ok"]) return { ...fetched, steps: [{ name: "source", status: "failed" }] };
    this.fetched.add(commit);
    const obstacle = this.obstacleTo(commit);
    return obstacle === undefined ? undefined : heldBySource(obstacle);
  }

  private writeSecrets({ files }: SecretsSpec): Answer {
    const isReplaced = (path: string) => files.some((file) => file.path === path);
    const inUse = this.secrets.filter(({ path }) => !isReplaced(path) && this.needs(path));
    this.secrets = [...inUse, ...files];
    const isSame =
      files.length === this.wantedSecrets.length &&
      this.wantedSecrets.every(({ path }) => isReplaced(path));
    if (!isSame) this.releases.awaitedSecrets = null;
    this.wantedSecrets = files;
    return { ok: true, steps: ["secrets"] };
  }

  private needs(path: string): boolean {
    return path in (this.active?.release.secrets ?? {});
  }

  private async join({ key, ...spec }: JoinSpec & { key: string | null }): Promise<Answer> {
    const refusal = key ? await this.world.redeem(key) : this.device ? undefined : "no auth key";
    if (refusal !== undefined) return failed(`login: ${refusal}`);
    this.device = { spec, address: this.world.addressOf(this.name) };
    const tailnet = {
      nodeId: `n${spec.hostname}`,
      name: `${spec.hostname}.lab.ts.net`,
      addresses: [this.device.address],
      tags: spec.tags,
      keyExpiry: null,
    };
    return { ok: true, steps: ["login"], tailnet };
  }

  /** Returns what `activate` is to start: the wanted release on the prepared packages, or the one in use if that is held. */
  private versionFor(spec: ActivatePresent): Version {
    const { active, prepared } = this;
    if (!spec.keepsRelease || !active) return { ...spec, packages: packagesOf(prepared?.python) };
    const { release, digest, health, packages } = carry(active, spec);
    return { ...spec, release, digest, health, packages, deploy: undefined, verdicts: undefined };
  }

  private activate(given: ActivateSpec): Answer {
    const spec = given.state === "absent" ? given : this.versionFor(given);
    const sameAs = this.sameAs(spec);
    const { active } = this;
    const restarts =
      spec.state === "absent" ||
      spec.restart === true ||
      !active ||
      !this.answers ||
      (!sameAs && startDigest(active.release) !== startDigest(spec.release));
    const endsJobs = "endJobs" in spec && spec.endJobs === true;
    const keepsClaims = "keepsClaims" in spec && spec.keepsClaims === true;
    const job = this.jobs.find(({ kind }) => kind === "training" || keepsClaims)?.kind;
    if (restarts && job && active && !endsJobs) {
      if (keepsClaims && !this.pending.facts().pendingSwitch) this.pending.drain(true);
      return { ok: true, outcome: "deferred", job };
    }
    return this.pending.during(() => this.switchTo(spec, restarts, sameAs));
  }

  private switchTo(spec: ActivateSpec, restarts: boolean, sameAs: string | undefined): Answer {
    const { active } = this;
    if (spec.state === "absent")
      return { ...this.remove(), oldDaemonAnswers: spec.oldDaemon && this.oldDaemonStarts };
    const lacking = Object.entries(spec.release.secrets).find(
      ([path, digest]) => !this.secrets.some((one) => one.path === path && one.digest === digest),
    );
    if (lacking) return failed(`${lacking[0]} is missing`);
    const commit = commitOf(spec.release);
    const obstacle = this.obstacleTo(commit);
    if (obstacle !== undefined) return heldBySource(obstacle);
    this.releases.keep(spec.verdicts ?? []);
    const isCodeNew = restarts && active !== undefined && commit !== null && commit !== this.commit;
    const canary = isCodeNew ? this.asCanary(spec, active) : undefined;
    const failure = restarts ? (this.start(spec) ?? (canary && compare(spec, canary))) : undefined;
    const isUntried = canary && !failure && staysUntried(spec, canary);
    const judged = isCodeNew && !isUntried && this.judge(spec, failure);
    if (failure) return { ...this.undo(spec, failure, "up"), ...judged };
    this.releases.confirm(spec, active, sameAs);
    this.use(spec, restarts);
    if (!restarts) return { ok: true, steps: ["release"] };
    const soaks = isCodeNew && (spec.soakSeconds ?? 0) > 0;
    return {
      ok: true,
      steps: [SERVICE_RESTART],
      release: spec.digest,
      ...(soaks && { soaked: spec.soakSeconds }),
      ...(isUntried && { staysUntried: true }),
    };
  }

  /** Starts the release in use again. What is prepared, and a pending switch, stay. */
  private restart({ endJobs, keepsClaims }: Partial<RestartRequest>): Answer {
    const { active, isStaged } = this;
    if (!active) return failed("no release is installed here: `up` installs one");
    if (this.fault === "port") return { ...failed("its port is taken"), outcome: "blocked" };
    const job = this.jobs.find(({ kind }) => kind === "training" || keepsClaims)?.kind;
    if (job && !endJobs) return { ok: true, outcome: "deferred", job };
    const failure = this.start(active);
    this.isStaged = isStaged;
    if (failure) {
      const { step: name, error } = failure;
      return { ...failed(`${name}: ${error}`), steps: [{ name, status: "failed", error }] };
    }
    this.use(active, true);
    return { ok: true, steps: [SERVICE_RESTART] };
  }

  private rollBack({ endJobs, ofFleet, deploy, leaves }: Partial<RestartRequest>): Answer {
    const { releases } = this;
    this.rolledBackAt = Date.now();
    releases.record(deploy);
    if (leaves !== undefined && leaves !== this.active?.digest)
      return { ...failed("its release has changed since the plan"), outcome: "blocked" };
    if (releases.previous && this.fault === "training" && !endJobs) {
      this.pending.remove();
      return { ok: true, outcome: "deferred" };
    }
    return this.pending.during(() => this.returnToPrevious(ofFleet));
  }

  private returnToPrevious(ofFleet: string | undefined): Answer {
    const { active, releases } = this;
    if (!active || !releases.previous) return failed("there is no previous healthy release");
    const target = withSecrets(carry(releases.previous, active), releases.awaitedSecrets);
    const obstacle = this.obstacleTo(commitOf(target.release));
    if (obstacle !== undefined) return heldBySource(obstacle);
    const failure = this.start(target);
    if (failure) return this.undo(target, failure, "rollback");
    releases.confirmRollback(target, active, ofFleet);
    this.use(target, true);
    return { ok: true, steps: [SERVICE_RESTART] };
  }

  private start({ digest, release, keepsRelease }: ActivatePresent): Failure | undefined {
    this.world.started.push(this.name);
    if (!keepsRelease) this.isStaged = false;
    if (this.fault === "evaluation") this.world.faults.delete(this.name);
    this.startedWith = this.readAtStart;
    const isRefused = this.fault === "bad release" && digest !== this.active?.digest;
    return isRefused || this.world.crashes?.(release) ? EXITED : undefined;
  }

  private asCanary(spec: ActivatePresent, active: ActivatePresent): Canary {
    const { prepared, world } = this;
    const hasLeader = world.all?.().some((one) => one !== this && one.answers && leads(one));
    const hasForwarder = prepared?.services.some(({ name }) => name === FORWARDER_SERVICE);
    return {
      hasForwarder: Boolean(hasForwarder),
      before: active.release,
      // A restart ends an evaluation, which has followed a claim.
      askedBefore:
        this.wantsWork ||
        (this.fault === "evaluation" && !leads(this) && !world.idleCommits?.has(this.commit)),
      couldAsk: Boolean(hasLeader && hasForwarder) && this.fault !== "busy",
      isCodeIdle: world.idleCommits?.has(commitOf(spec.release)) ?? false,
    };
  }

  /** Records a canary's verdict on the code, and returns what its answer says of that. */
  private judge({ trial, isLatecomer }: ActivatePresent, failure: Failure | undefined): Answer {
    if (!trial) return {};
    const { commit, content, runtimes, serial, checks = [] } = trial;
    if (!failure) this.releases.keep([{ commit, content, runtimes, serial, state: "proven" }]);
    if (!failure?.check || (isLatecomer && failure.check === "health")) return {};
    const all = [...new Set([...checks, failure.check])].sort();
    this.releases.keep([{ ...trial, state: "rejected", checks: all }]);
    return { failedChecks: all };
  }

  private use(spec: ActivatePresent, hasRestarted: boolean): void {
    if (spec.digest !== this.active?.digest) this.switchedAt = Date.now();
    this.active = spec.keepsRelease ? { ...spec, keepsRelease: undefined } : spec;
    this.commit = commitOf(spec.release) ?? this.commit;
    this.secrets = this.secrets.filter(
      (file) => this.wantedSecrets.includes(file) || this.needs(file.path),
    );
    if (hasRestarted && ["stopped", "silent", "training", "port"].includes(this.fault ?? ""))
      this.world.faults.delete(this.name);
  }

  private undo(spec: ActivatePresent, failure: Failure, action: "up" | "rollback"): Answer {
    const error = `${failure.step}: ${failure.error}`;
    const steps = [SERVICE_RESTART, { name: failure.step, status: "failed", error: failure.error }];
    this.releases.fail(spec, this.active, { action, error });
    if (!this.active) return { ...failed(error), steps };
    this.active = fallbackOf(this.active, spec);
    const before = commitOf(this.active.release);
    const other = before !== null && before !== commitOf(spec.release) && { commit: before };
    const rollback = { to: this.active.digest, ok: true, ...other };
    return { ...failed(error), steps, outcome: "rolled-back", rollback };
  }

  private remove(): Answer {
    [this.prepared, this.active, this.device] = [undefined, undefined, undefined];
    [this.secrets, this.agent, this.releases] = [[], null, new Releases()];
    this.contents.clear();
    if (this.fault !== "lock") this.world.faults.delete(this.name);
    return { ok: true, outcome: "absent", steps: ["remove"] };
  }
}
