/** The rules of one monitor, from rules.yml and workRules.yml. Pure. */

import { parse } from "yaml";
import { type FleetPlan } from "../../../hosts/plan/types";
import { toYaml } from "../../../hosts/yamlText";
import { workAlerts, type WorkAlerts } from "../../fleet/settings/features/monitoring";
import { GPU_IDLE_PERCENT, GPU_STALLED_PERCENT } from "../../fleet/work/judge";
import { FAILURES_IN_A_ROW, START_MARGIN_SECONDS } from "../../fleet/work/problems";
import { STORAGE_CAUSES } from "../../host/facts/storage";
import { DISK_FREE_SHARE } from "../../host/notes/disk";
import { readSource } from "../../host/sources";
import { CLEAN_UP_DELETES } from "../../ringrift/cleanUp";
import { type AlertedMember, memberRules } from "../selfManaged/alertRules";

export interface RulesOptions {
  /** Node ids of this monitor and of the other one. */
  readonly self: string;
  readonly other: string | null;
  /** True for the second of two. */
  readonly standsBy: boolean;
  /** False if there are no path forwarders, so that a monitor is not blind without its own. */
  readonly forwarded: boolean;
  readonly voters: Pick<FleetPlan["voters"], "declared" | "quorum">;
  /** The host that the inventory chooses as the leader. @default none */
  readonly leader?: string | null;
  /** URL of the page that alerts link to, with a section for each. */
  readonly runbook: string;
  /** When credentials of the whole fleet expire (ISO 8601), by name; hosts report their own. */
  readonly expiries: Readonly<Record<string, string>>;
  /** Self-managed nodes. @default none */
  readonly members?: readonly AlertedMember[];
  /** @default those of `p2p:monitoring.alerts` */
  readonly alerts?: WorkAlerts;
  /** `p2p:repair.silentMinutes`. @default repair is off */
  readonly repairMinutes?: number;
}

interface Rule {
  readonly alert?: string;
  readonly record?: string;
  readonly expr: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

interface Group {
  readonly name: string;
  readonly rules: readonly Rule[];
}

/**
 * Returns an alert template that shows a field of the first series that matches.
 * @param selector with `%q` for each of `labels`, which are the alert's
 */
function lookUp(selector: string, labels: readonly string[], field = 'label "error"'): string {
  const values = labels.map((label) => ` $labels.${label}`).join("");
  return `{{ with query (printf "${selector}"${values}) }}{{ . | first | ${field} }}{{ end }}`;
}

/** Texts that are queried when the message is written, so that another text is not another alert. */
const QUERIES = {
  ERROR: lookUp("p2p_daemon_error_info{node=%q}", ["node"]),
  CHANGES: lookUp("p2p_drift_info{node=%q}", ["node"], 'label "what"'),
  STALL: lookUp("p2p_long_stall_info{node=%q,program=%q}", ["node", "program"], 'label "what"'),
  GPU: lookUp("p2p_gpu_error_info{node=%q}", ["node"]),
  LIMIT: lookUp("p2p:work_limit{node=%q,cause=%q}", ["node", "cause"], "value"),
  SERVICE_ERROR: lookUp("p2p_team_service_error_info{node=%q,service=%q}", ["node", "service"]),
  COPY_ERROR: lookUp("p2p_copy_error_info{node=%q,rule=%q}", ["node", "rule"]),
  STANDBY_ERROR: lookUp("p2p_standby_copy_error_info{node=%q}", ["node"]),
  STANDBY_BEHIND: lookUp("p2p_standby_behind_info{node=%q}", ["node"]),
  DELETED_FILES: lookUp("p2p_standby_deletion_info{node=%q}", ["node"], 'label "what"'),
  QUEUE_ERROR: lookUp("p2p_queue_error_info", []),
  JOB_ERROR: lookUp("p2p_queue_last_error_info{worker=%q,type=%q}", ["node", "type"]),
  ANY_JOB_ERROR: lookUp("p2p_queue_last_error_info{worker='',type=''}", []),
};

/** Replaces the placeholders @NAME@ in a rules file. */
function fillIn(text: string, options: RulesOptions): string {
  const { self, other, forwarded, voters, leader, alerts = workAlerts.parse({}) } = options;
  const values: Readonly<Record<string, string>> = {
    SELF: self,
    OTHER: other ?? "",
    READY: forwarded ? `(sum(p2p_forwarder_ready{node="${self}"}) or vector(0))` : "1",
    LEADER: leader ?? "",
    LEADERLESS: 'ALERTS{alertname=~"NoLeader|QuorumLost", alertstate="firing"}',
    // Without voters, any node may be elected.
    ELIGIBLE: voters.declared.length > 0 ? 'role!="worker"' : 'job="node"',
    VOTERS: String(voters.declared.length),
    QUORUM: String(voters.quorum),
    DISK_FREE_SHARE: String(DISK_FREE_SHARE),
    CLEAN_UP_DELETES,
    STORAGE_CAUSE: Object.entries(STORAGE_CAUSES)
      .map(([cause, words]) => `{{ if eq $labels.cause \\"${cause}\\" }}${words}{{ end }}`)
      .join(""),
    IDLE_PERCENT: String(GPU_IDLE_PERCENT),
    STALLED_PERCENT: String(GPU_STALLED_PERCENT),
    NO_WORK_SECONDS: String(alerts.noWorkMinutes * 60),
    IDLE_SECONDS: String(alerts.gpuIdleMinutes * 60),
    STALLED_SECONDS: String(alerts.stalledMinutes * 60),
    GAME_SECONDS: String(alerts.gameMinutes * 60),
    MODEL_SECONDS: String(alerts.modelMinutes * 60),
    TRAINING_FILE_SECONDS: String(alerts.trainingFileMinutes * 60),
    PROMOTED_MODEL_SECONDS: String(alerts.promotedModelMinutes * 60),
    COMPLETION_SECONDS: String(alerts.completionMinutes * 60),
    CLAIM_SECONDS: String(alerts.claimMinutes * 60),
    REPAIR_SECONDS: String((options.repairMinutes ?? 0) * 60),
    FAILURES: String(FAILURES_IN_A_ROW),
    START_MARGIN: String(START_MARGIN_SECONDS),
    ...Object.fromEntries(
      Object.entries(QUERIES).map(([name, query]) => [name, query.replaceAll('"', '\\"')]),
    ),
  };
  return text.replace(/@([A-Z_]+)@/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`the rules: there is no @${name}@`);
    return value;
  });
}

export function renderRules(options: RulesOptions): string {
  const { other, standsBy, voters, runbook, expiries } = options;
  const groups = ["rules.yml", "workRules.yml"].flatMap((file) => {
    const text = fillIn(readSource(`components/features/monitoring/${file}`), options);
    return (parse(text) as { groups: Group[] }).groups;
  });
  const isWanted: Readonly<Record<string, boolean>> = {
    quorum: voters.declared.length > 0,
    repair: options.repairMinutes !== undefined,
    pair: other !== null,
    standby: standsBy,
  };
  const linked = groups
    .filter(({ name }) => isWanted[name] ?? true)
    .map(({ name, rules }) => ({ name, rules: rules.map((rule) => withLink(rule, runbook)) }));
  const members = memberRules(options.members ?? [], options.self, options.leader).map((rule) =>
    withLink(rule, runbook),
  );
  if (members.length > 0) linked.push({ name: "self-managed", rules: members });
  const credentials = credentialRules(expiries);
  if (credentials.length > 0) linked.push({ name: "credentials", rules: credentials });
  return toYaml({ groups: linked });
}

/** Records when the fleet's credentials expire, in the same metric as on hosts, so that one alert covers both. */
function credentialRules(expiries: RulesOptions["expiries"]): Rule[] {
  return Object.entries(expiries).map(([secret, end]) => ({
    record: "p2p_secret_expiry_timestamp_seconds",
    expr: `vector(${Date.parse(end) / 1000})`,
    labels: { secret },
  }));
}

function withLink(rule: Rule, runbook: string): Rule {
  if (rule.alert === undefined) return rule;
  const link = `${runbook}#${rule.alert.toLowerCase()}`;
  return { ...rule, annotations: { ...rule.annotations, runbook_url: link } };
}
