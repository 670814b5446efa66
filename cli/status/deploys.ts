/** `fleet status --history` without a host lists the fleet's deploys, which the hosts have recorded. */

import { oneLine } from "../../components/features/drain/text";
import { factsOf } from "../../components/fleet/commandDecision";
import { type Deploys } from "../../components/fleet/deploys/deploys";
import { hostList } from "../../components/shared/hostList";
import { minute } from "../../components/fleet/report/text";
import { shortCommit } from "../../components/fleet/report/versions";
import { type Deploy, type WantedRelease } from "../../components/host/facts/deploys";
import { lockedFacts } from "../../components/host/sudoPassword";
import { deploysIn } from "../operate/fleetDeploys";
import { HostSelection } from "../operate/hostSelection";
import { type OperateOptions } from "../operate/options";
import { NETWORK } from "../stack/mistakes";
import { renderTable } from "../table";
import { colour, printJson, tableWidth } from "../terminal";

export async function showDeploys(options: OperateOptions): Promise<void> {
  const selection = HostSelection.open([], options, NETWORK);
  if (!selection) return;
  const probes = await selection.survey([...selection.shardPlan.hosts.keys()]);
  const silent = [...probes].flatMap(([name, one]) =>
    (factsOf(one) ?? lockedFacts(one)) ? [] : name,
  );
  if (silent.length > 0)
    process.stderr.write(`${hostList(silent, 6)}: no answer, so deploys may be missing\n`);
  if (silent.length === probes.size) return void (process.exitCode = 1);
  const deploys = deploysIn(selection, probes);
  const rows = deploys.all.map((one) => rowOf(one, deploys)).reverse();
  if (options.json) return printJson(rows);
  process.stdout.write(rows.length > 0 ? `${render(rows)}\n` : "deploys: none recorded\n");
}

function rowOf(deploy: Deploy, deploys: Deploys) {
  const { id: at, action, operator, from, to } = deploy;
  const isUndone = deploys.all.some((one) => one.action === "rollback" && one.from.id === at);
  const state = deploy === deploys.last ? "wanted" : isUndone ? "withdrawn" : "replaced";
  const changes = deploys.changesCode(deploy) ? "code" : "settings";
  return { at, action, operator, from: from.commit, to: to.commit, changes, state };
}

function render(rows: readonly ReturnType<typeof rowOf>[]): string {
  const header = ["TIME", "ACTION", "FROM", "TO", "CHANGES", "OPERATOR", "STATE"];
  const short = (commit: WantedRelease["commit"]): string => shortCommit(commit ?? "-");
  const cells = rows.map(({ at, action, from, to, changes, operator, state }) =>
    [minute(at), action, short(from), short(to), changes, operator ?? "-", state].map(oneLine),
  );
  return renderTable([header.map((name) => colour.bold(name)), ...cells], tableWidth());
}
