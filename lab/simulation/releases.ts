/** What a simulated host remembers of its releases, like payload/agent/release/versions.py and its neighbours. */

import { STAND_INS } from "../../components/features/credentials/providerAccess/part";
import { sha256 } from "../../components/host/digest";
import { type Facts } from "../../components/host/facts";
import { type Deploy } from "../../components/host/facts/deploys";
import { type HistoryEntry } from "../../components/host/facts/history";
import { type CodeVerdict } from "../../components/host/facts/verdicts";
import { NODE_CONF, VENV_PYTHON } from "../../components/host/names";
import { releaseDigest, requiredToken } from "../../components/host/render";
import { serviceDigest } from "../../components/host/renderTeamServices";
import { commitOf } from "../../components/host/restart";
import { type ActivatePresent, type Release } from "../../components/host/spec";
import { PROVIDER_KEYS } from "../../components/ringrift/providers";
import { compareText } from "../../components/shared/order";

const LEADER_VARIABLES = ["RINGRIFT_IS_COORDINATOR", "P2P_FLEET_LEADER"];
const LEADER_LINE = /^(IS_COORDINATOR|COORDINATOR_URL)=.*$/gm;

function nodeConfOf({ files }: Release): string {
  const file = files.find(({ path }) => path === NODE_CONF);
  return file && "text" in file ? file.text : "";
}

type Variables = Release["launch"]["environment"];

/** Gives the variables the source's access to providers, which a leader lacks, like payload/agent/release/provider_access.py. */
function withProviderAccess(own: Variables, source: Variables): Variables {
  const [folders, wanted] = [own, source].map((one) => (one["PATH"] ?? "").split(":"));
  const place = wanted?.indexOf(STAND_INS) ?? -1;
  if (!folders || folders.includes(STAND_INS) === place >= 0) return own;
  const path = folders.filter((one) => one !== STAND_INS);
  if (place >= 0) path.splice(place, 0, STAND_INS);
  const isBlank = ([key, value]: [string, string]): boolean =>
    value === "" && PROVIDER_KEYS.some((one) => one === key);
  return Object.fromEntries([
    ...Object.entries(source).filter(isBlank),
    ...Object.entries({ ...own, PATH: path.join(":") }).filter((one) => !isBlank(one)),
  ]);
}

/** Returns a release with the leader settings of another, because no rollback changes who leads. */
export function withLeadership(
  spec: ActivatePresent,
  { release: source }: ActivatePresent,
): ActivatePresent {
  const [own, other] = [spec.release.launch, source.launch];
  const environment = Object.fromEntries([
    ...Object.entries(withProviderAccess(own.environment, other.environment)).filter(
      ([name]) => !LEADER_VARIABLES.includes(name),
    ),
    ...Object.entries(other.environment).filter(([name]) => LEADER_VARIABLES.includes(name)),
  ]);
  const argv = [
    ...other.argv.slice(0, other.argv.lastIndexOf(VENV_PYTHON)),
    ...own.argv.slice(own.argv.lastIndexOf(VENV_PYTHON)),
  ];
  const lines = nodeConfOf(source).match(LEADER_LINE) ?? [];
  const text = nodeConfOf(spec.release).replace(
    LEADER_LINE,
    (line, key: string) => lines.find((one) => one.startsWith(key)) ?? line,
  );
  const files = spec.release.files.map((file) =>
    file.path === NODE_CONF ? { ...file, text, digest: sha256(text) } : file,
  );
  const moved = { ...spec.release, files, launch: { ...own, argv, environment } };
  const services = moved.services?.map((one) => ({
    ...one,
    digest: serviceDigest(one.program, moved),
  }));
  const release = { ...moved, ...(services && { services }) };
  return { ...spec, release, digest: releaseDigest(release) };
}

const versionOf = ({ digest, release }: ActivatePresent) => ({ digest, commit: commitOf(release) });

export class Releases {
  /** `fleet rollback` returns to this release. */
  previous: ActivatePresent | undefined;
  /** The newest entry comes first. */
  history: HistoryEntry[] = [];
  verdicts: CodeVerdict[] = [];
  /** The oldest entry comes first. */
  deploys: Deploy[] = [];
  /** The IDs of the deploys that have brought the release in use, and the previous one. */
  deploy: string | null = null;
  previousDeploy: string | null = null;
  private failed: NonNullable<Facts["release"]["failed"]> = [];
  private rolledBackFrom: Facts["release"]["rolledBackFrom"] = null;

  confirm(spec: ActivatePresent, before: ActivatePresent | undefined, sameAs?: string): void {
    const { digest, commit } = versionOf(spec);
    this.failed = this.failed.filter(
      (one) => one.digest !== digest && one.commit !== (commit ?? ""),
    );
    if (before?.digest === digest) return;
    const leadershipOnly = before && withLeadership(before, spec).digest === digest;
    this.log(spec, { outcome: "ok", sameAs, ...(leadershipOnly && { leadershipOnly }) });
    if (before && !leadershipOnly) this.record(spec.deploy);
    if (leadershipOnly || sameAs) return;
    const id = spec.deploy?.to.id ?? null;
    [this.deploy, this.previousDeploy] = [id === this.deploy ? null : id, this.deploy];
    if (!before) return;
    const hasSameToken = requiredToken(before.release) === requiredToken(spec.release);
    [this.previous, this.rolledBackFrom] = [hasSameToken ? before : undefined, null];
  }

  confirmRollback(spec: ActivatePresent, left: ActivatePresent, ofFleet: string | undefined): void {
    const { deploy } = this;
    [this.previous, this.deploy] = [undefined, this.previousDeploy];
    this.rolledBackFrom = { ...versionOf(left), at: new Date().toISOString(), ofFleet, deploy };
    this.log(spec, { action: "rollback", outcome: "ok", run: null });
  }

  fail(
    spec: ActivatePresent,
    before: ActivatePresent | undefined,
    more: Partial<HistoryEntry>,
  ): void {
    const { digest, commit } = versionOf(spec);
    const isNew = before !== undefined && commit !== commitOf(before.release);
    this.failed = [{ digest, commit: isNew ? commit : null }, ...this.failed].slice(0, 8);
    this.log(spec, { outcome: before ? "rolled-back" : "failed", ...more });
  }

  record(deploy: Deploy | undefined): void {
    const all = [...this.deploys, ...(deploy ? [deploy] : [])].sort(
      (a, b) => compareText(a.id, b.id) || a.revision - b.revision,
    );
    const latest = [...new Map(all.map((one) => [one.id, one])).values()];
    if (latest.length > 10 && latest.slice(1).every((one) => one.ofWorkers)) latest.splice(1, 1);
    this.deploys = latest.slice(-10);
  }

  keep(verdicts: readonly CodeVerdict[]): void {
    const all = new Map([...verdicts, ...this.verdicts].map((one) => [JSON.stringify(one), one]));
    this.verdicts = [...all.values()].sort((a, b) => b.serial - a.serial).slice(0, 8);
  }

  facts(active: ActivatePresent): Partial<Facts["release"]> {
    const { failed, rolledBackFrom, verdicts, deploy, deploys } = this;
    const previous = this.previous && versionOf(withLeadership(this.previous, active));
    return {
      previous: previous
        ? { ...previous, at: null, otherPackages: false, deploy: this.previousDeploy }
        : null,
      deploy,
      deploys,
      failed,
      rolledBackFrom,
      verdicts,
    };
  }

  private log(spec: ActivatePresent, more: Partial<HistoryEntry>): void {
    const entry: HistoryEntry = {
      ...versionOf(spec),
      at: new Date().toISOString(),
      operator: spec.operator ?? null,
      run: spec.runStart,
      action: "up",
      outcome: "ok",
      error: null,
      ...more,
    };
    this.history = [entry, ...this.history].slice(0, 10);
  }
}
