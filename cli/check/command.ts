/** `fleet check` prints every finding of the inventory. */

import { Command } from "commander";
import { counted } from "../../components/fleet/common/amounts";
import { type Finding, type Severity } from "../../hosts/finding";
import { type Inventory, loadInventory } from "../../hosts/inventory";
import { shownAction } from "../../hosts/plan/selfManaged";
import { shellWord } from "../../hosts/shellWord";
import {
  DEFAULT_INVENTORY,
  INVENTORY_ARGUMENT,
  readInventory,
} from "../shared/inventory/inventoryFile";
import { notes } from "../shared/options/helpText";
import { stackOption, loadStackContext } from "../shared/stack/settings";
import { printJson, tableWidth } from "../shared/terminal/terminal";
import { renderFindings } from "./report";

export interface CheckSummary {
  readonly hosts: number;
  readonly deploy: number;
  /** Self-managed hosts; left out if there are none. */
  readonly member?: number;
  readonly skip: number;
  readonly refused: number;
  readonly errors: number;
  readonly warnings: number;
}

export function checkCommand(): Command {
  return new Command("check")
    .description("Check the inventory and print every finding.")
    .argument("[file]", INVENTORY_ARGUMENT)
    .option("--json", "print JSON (docs/reference/json.md)")
    .option("--controller <host>", "the host on which the program will run")
    .addOption(stackOption())
    .option("-q, --quiet", "leave out findings of severity info")
    .addHelpText("after", notes("Exit codes: 0 no errors, 1 errors, 2 wrong usage."))
    .action(
      (
        given: string | undefined,
        options: { json?: boolean; controller?: string; stack?: string; quiet?: boolean },
      ) => {
        const {
          file,
          planOptions,
          reportFaults,
          findings = [],
        } = loadStackContext(given, { ...options, onlyReports: true }, "all");
        const read = loadInventory(readInventory(file), file, planOptions);
        const inventory = { ...read, findings: [...findings, ...read.findings.map(withCommand)] };
        const summary = countFindings(inventory);
        if (options.json) printJson({ file, findings: inventory.findings, summary });
        else process.stdout.write(renderCheck(inventory, summary, options.quiet ?? false));
        const isRefused = reportFaults(inventory.plan, false);
        process.exitCode = summary.errors > 0 || isRefused ? 1 : 0;
      },
    );
}

/** Adds the path of the file to a hint that is a command, so that it can be copied. */
function withCommand(finding: Finding): Finding {
  const { file, hint } = finding;
  const isWhole = !hint?.startsWith("fleet ") || file === DEFAULT_INVENTORY || file === "-";
  return isWhole ? finding : { ...finding, hint: `${hint} --file ${shellWord(file)}` };
}

export function countFindings({ plan, findings }: Inventory): CheckSummary {
  const actions = [...(plan?.hosts.values() ?? [])].map(shownAction);
  const count = (action: string) => actions.filter((other) => other === action).length;
  const severity = (wanted: Severity) => findings.filter((f) => f.severity === wanted).length;
  return {
    hosts: actions.length,
    deploy: count("deploy"),
    ...(count("member") > 0 ? { member: count("member") } : {}),
    skip: count("skip"),
    refused: count("refused"),
    errors: severity("error"),
    warnings: severity("warning"),
  };
}

/** Renders the errors, warnings and notes, in this order, and a summary. */
export function renderCheck(
  { findings }: Pick<Inventory, "findings">,
  summary: CheckSummary,
  quiet: boolean,
): string {
  const shown = quiet ? findings.filter(({ severity }) => severity !== "info") : findings;
  const lines = renderFindings(shown, tableWidth());
  return [...lines, ...(lines.length > 0 ? [""] : []), renderSummary(summary, findings), ""].join(
    "\n",
  );
}

function renderSummary(summary: CheckSummary, findings: readonly Finding[]): string {
  const notes = findings.length - summary.errors - summary.warnings;
  const members = summary.member === undefined ? "" : `${summary.member} member, `;
  return (
    `${counted(summary.hosts, "host")}: ${summary.deploy} deploy, ${members}${summary.skip} skip, ` +
    `${summary.refused} refused; ${counted(summary.errors, "error")}, ` +
    `${counted(summary.warnings, "warning")}, ${notes} info`
  );
}
