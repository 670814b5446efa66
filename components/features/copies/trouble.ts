/**
 * Decides which failing copies and nearly full quotas a run reports. Pure.
 * Example: the games of gpu-1 have not reached the leader for two hours, so the recap names that copy. It does not if
 * gpu-1 is paused, or if the failure is ten minutes old.
 * Rules: components/features/copies/README.md
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Notice, notice } from "../../fleet/conditions/notice";
import { type CopiesFact } from "../../host/facts/transfers";
import { describeAge } from "../../shared/age";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { COPY_FAILS } from "./conditions";

const FAILING_SECONDS = 3600;
const SHOWN_HOSTS = 5;
/** An edit of the rule can end these kinds of error. */
const RULE_LIMITS = ["quota", "size"];

/** Holds what one receiving host says about one rule of `p2p:copies`. */
export type RuleReport = CopiesFact["rules"][number] & {
  readonly host: string;
  /** True if this run gives the host other rules, so that the limits in its report are outdated. */
  readonly getsNewRules: boolean;
};

export function troubleNotices(reports: readonly RuleReport[], plan: FleetPlan): Notice[] {
  // A paused host stays in the node list, but nobody expects its files.
  const isExpected = ({ source }: { readonly source: string }): boolean =>
    source === "" || plan.hosts.get(source)?.action === "deploy";
  const relevant = reports.map(({ problems, nearQuota = [], ...report }) => ({
    ...report,
    nearQuota: report.getsNewRules ? [] : nearQuota.filter(isExpected),
    problems: problems
      .filter((problem) => isExpected(problem) && problem.seconds >= FAILING_SECONDS)
      .filter(({ kind }) => !(report.getsNewRules && RULE_LIMITS.includes(kind))),
  }));
  return [...failureNotices(relevant), ...relevant.flatMap(quotaNotices)];
}

/** Gives one notice for each rule and kind of error, and quotes the oldest error. */
function failureNotices(reports: readonly RuleReport[]): Notice[] {
  const failures = reports
    .flatMap(({ name, host, problems }) => problems.map((problem) => ({ ...problem, name, host })))
    .sort((a, b) => b.seconds - a.seconds);
  return groupBy(
    failures,
    ({ name, kind }) => `${name} ${kind}`,
    ([{ name, seconds, error }], alike) => {
      const ends = (end: "source" | "host"): string =>
        hostList([...new Set(alike.map((one) => one[end] || "the leader"))].sort(), SHOWN_HOSTS);
      const copy = `the copy of ${name} from ${ends("source")} to ${ends("host")}`;
      return notice(COPY_FAILS, `${copy} has been failing for ${describeAge(seconds)}: ${error}`);
    },
  );
}

function quotaNotices({ name, host, nearQuota = [], problems }: RuleReport): Notice[] {
  const shares = nearQuota
    .filter(({ source }) => !problems.some((one) => one.source === source && one.kind === "quota"))
    .map(({ source, percent }) => `${source} (${percent} %)`);
  const reason = `the quota for ${name} on ${host} is nearly full for ${shares.join(", ")}; raise p2p:copies.${name}.quota, or archive the files and delete them on both hosts`;
  return shares.length === 0 ? [] : [{ light: "green", reason, isShownByDeploy: true }];
}
