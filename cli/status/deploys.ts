/** `fleet status --history` without a host lists the fleet's deploys, which the hosts have recorded. */

import { oneLine } from "../../components/features/drain/text";
import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { type History } from "../../components/fleet/deploys/history";
import { deploysOfWorkers } from "../../components/fleet/deploys/wayBack";
import { minute } from "../../components/fleet/report/text";
import { shortCommit } from "../../components/fleet/run/versions";
import { type Deploy, KEPT_DEPLOYS, type WantedRelease } from "../../components/host/facts/deploys";
import { lockedFacts } from "../../components/host/sudoPassword";
import { hostList } from "../../components/shared/hostList";
import { deploysIn } from "../shared/restarts/fleetDeploys";
import { HostSelection } from "../shared/restarts/hostSelection";
import { type OperateOptions } from "../shared/restarts/options";
import { NETWORK } from "../shared/stack/mistakes";
import { renderTable } from "../shared/terminal/table";
import { colour, printJson, tableWidth } from "../shared/terminal/terminal";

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
  const { fleet } = deploys;
  const history = fleet.with(deploysOfWorkers(deploys, undefined));
  const rows = history.all.map((one) => rowOf(one, history, !fleet.find(one.id))).reverse();
  if (options.json) return printJson(rows);
  process.stdout.write(rows.length > 0 ? `${render(rows, history)}\n` : "deploys: none recorded\n");
  if (fleet.all.length >= KEPT_DEPLOYS)
    process.stdout.write(
      `Hosts keep only the last ${KEPT_DEPLOYS}. The git log of the stack's file has the earlier commits.\n`,
    );
}

function rowOf(deploy: Deploy, history: History, isOnlyOnWorkers: boolean) {
  const { id: at, action, operator, from, to } = deploy;
  const isUndone = history.all.some((one) => one.action === "rollback" && one.from.id === at);
  const isWanted = deploy === history.last || deploy === history.lastOfVoters;
  const state = isUndone ? "withdrawn" : isWanted ? "wanted" : "replaced";
  const isOfSettings = !history.changesCode(deploy) && !(deploy.ofWorkers && from.commit === null);
  const changes = isOfSettings ? "settings" : "code";
  const row = { at, action, operator, from: from.commit, to: to.commit, changes, state };
  return { ...row, ...((isOnlyOnWorkers || deploy.ofWorkers) && { onlyWorkers: true }) };
}

/**
 * Returns the commit to which a rollback went, if its record has another by now. A later commit with the same code, such as
 * a revert, takes that place in the record. The deploy that was taken back still names the first one.
 */
function firstTargetOf(id: string, history: History): string | undefined {
  const rollback = history.find(id);
  if (rollback?.action !== "rollback" || rollback.revision === 0) return undefined;
  const { to } = rollback;
  const left = history.all
    .filter((one) => one.id < id && one.action === "up" && one.from.id === to.id)
    .at(-1);
  const first = left?.from.commit ?? undefined;
  return first === to.commit ? undefined : first;
}

function render(rows: readonly ReturnType<typeof rowOf>[], history: History): string {
  const header = ["TIME", "ACTION", "FROM", "TO", "CHANGES", "OPERATOR", "STATE"];
  const short = (commit: WantedRelease["commit"]): string => shortCommit(commit ?? "-");
  const cells = rows.map(({ at, action, from, to, changes, operator, state, onlyWorkers }) => {
    const what = onlyWorkers ? `${changes}, on workers` : changes;
    const target = short(firstTargetOf(at, history) ?? to);
    return [minute(at), action, short(from), target, what, operator ?? "-", state].map(oneLine);
  });
  const followed = rows.flatMap(({ at, to }) =>
    firstTargetOf(at, history) === undefined
      ? []
      : oneLine(
          `After the rollback of ${minute(at)}, commit ${short(to)} has brought the same code.`,
        ),
  );
  const table = renderTable([header.map((name) => colour.bold(name)), ...cells], tableWidth());
  return [table, ...followed].join("\n");
}
