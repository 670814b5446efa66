/** `fleet plan` shows what will be done with every host, and why. */

import { Command } from "commander";
import { type Division } from "../../components/fleet/run/shard/parts";
import { groupBy } from "../../components/shared/groupBy";
import { formatFinding } from "../../hosts/finding";
import { loadInventory } from "../../hosts/inventory";
import { pathsTo } from "../../hosts/plan/addresses";
import { shownAction } from "../../hosts/plan/selfManaged";
import {
  type DeployHostPlan,
  type Exposure,
  type FleetPlan,
  type HostPlan,
} from "../../hosts/plan/types";
import { INVENTORY_ARGUMENT, readInventory, printErrors } from "../shared/inventory/inventoryFile";
import { notes } from "../shared/options/helpText";
import { NETWORK } from "../shared/stack/mistakes";
import { stackOption, loadStackContext } from "../shared/stack/settings";
import { foldColumns, renderList, renderTable } from "../shared/terminal/table";
import { colour, printJson, tableWidth } from "../shared/terminal/terminal";
import { planJson, shardJson } from "./json";
import { presetJson, renderPreset } from "./preset";

interface PlanCommandOptions {
  readonly json?: boolean;
  readonly controller?: string;
  readonly stack?: string;
}

const PLANNED = [...NETWORK, "controller", "env", "firewall", "shard"] as const;

export function planCommand(): Command {
  return new Command("plan")
    .description("Decide what is done with every host, and say why. Nothing is contacted.")
    .argument("[file]", INVENTORY_ARGUMENT)
    .option("--json", "print JSON (docs/reference/json.md)")
    .option("--controller <host>", "the host on which the program will run")
    .addOption(stackOption())
    .addHelpText(
      "after",
      notes("Exit codes: 0 there is a plan, 1 the file as a whole cannot be used, 2 wrong usage."),
    )
    .action((given: string | undefined, options: PlanCommandOptions) => {
      const { file, planOptions, settings, reportFaults, divide } = loadStackContext(
        given,
        { ...options, onlyReports: true },
        PLANNED,
      );
      const { plan, findings } = loadInventory(readInventory(file), file, planOptions);
      if (!plan) {
        if (options.json) printJson({ file, findings });
        const errors = findings.filter(({ severity }) => severity === "error");
        for (const finding of errors) process.stderr.write(`${formatFinding(finding)}\n`);
        process.exitCode = 1;
        return;
      }
      const division = divide?.(plan);
      const shardPlan = division?.shardPlan ?? plan;
      if (options.json)
        printJson({
          ...planJson(shardPlan),
          ...(division ? { shard: shardJson(division) } : {}),
          ...presetJson(settings),
        });
      else
        process.stdout.write(
          renderPlan(shardPlan, tableWidth()) +
            renderDivision(division) +
            renderPreset(settings, tableWidth()),
        );
      printErrors(findings, file);
      reportFaults(plan);
    });
}

/** Says which stack this plan is of, and how many hosts each stack has. */
function renderDivision(division: Division | undefined): string {
  if (!division) return "";
  const { stack, voters, stacks } = division;
  const counts = Object.entries(stacks).map(([name, hosts]) => `${name} ${hosts}`);
  return `stack        ${stack}; the voters are in ${voters}; hosts: ${counts.join(", ")}\n`;
}

/**
 * On a narrow terminal, the columns for provider, supervisor, transport and listen address are folded into the last.
 */
const FOLDED = [1, 3, 4, 5];

const HEADER = [
  "HOST",
  "PROVIDER",
  "ACTION",
  "SUPERVISOR",
  "TRANSPORT",
  "LISTENS",
  "VOTER",
  "REASON",
];

/** Fewer equal hosts keep their own rows, because a group takes two lines. */
const SMALLEST_GROUP = 4;

/** Renders the table of hosts. Equal hosts share a row, which begins with their number and is followed by their names. */
function renderHosts(plan: FleetPlan, width: number): string[] {
  const all = [...plan.hosts.values()].map((host) => rowOf(host, plan));
  const groups = groupBy(
    all,
    (row) => row.slice(1).join("\n"),
    ([first], members) => ({ first, members }),
  ).filter(({ members }) => members.length >= SMALLEST_GROUP);
  const grouped = new Set(groups.flatMap(({ members }) => members));
  const rows = [
    HEADER.map((text) => colour.bold(text)),
    ...all.filter((row) => !grouped.has(row)),
    ...groups.map(({ first, members }) => [`${members.length}×`, ...first.slice(1)]),
  ];
  const [singles = "", ...shared] = renderTable(foldColumns(rows, FOLDED, width), width).split(
    /\n(?=\d+\u00d7 )/,
  );
  return [
    singles,
    ...groups.flatMap(({ members }, index) => [
      shared[index] ?? "",
      renderList(
        "  ",
        members.map(([name = ""]) => name),
        width,
      ),
    ]),
  ];
}

export function renderPlan(plan: FleetPlan, width: number): string {
  const { voters } = plan;
  const lines = [
    ...renderHosts(plan, width),
    "",
    ...renderNodes(plan, width),
    `voters       ${voters.effective.length} of ${voters.declared.length} declared can vote, quorum ${voters.quorum}, margin ${voters.margin}`,
    renderList("  effective  ", voters.effective, width),
    ...voters.rejected.map(({ node, reason }) => `  rejected   ${printable(node)} (${reason})`),
    `coordinator  ${plan.coordinator ?? "none"}`,
    renderList("relays       ", plan.relays, width),
    ...renderRelayed(plan, width),
    ...renderOpenRelays(plan, width),
    renderList("entry        ", plan.entry, width),
  ];
  return lines.join("\n") + "\n";
}

/** Lists the nodes that depend on a relay, grouped by the relays that serve them. */
function renderRelayed({ hosts }: FleetPlan, width: number): string[] {
  const relayed = [...hosts.values()].flatMap((host) => {
    if (host.action !== "deploy" || !(host.relay || host.mailboxes.length > 0)) return [];
    const relays = host.mailboxes.length > 0 ? host.mailboxes : host.relays;
    return [{ host: printable(host.name), relays }];
  });
  return groupBy(
    relayed,
    ({ relays }) => relays.join(),
    ([{ relays }], members) => {
      const served = `(${relays.join(", ") || "no relay"})`.split(" ");
      return renderList("  used by    ", [...members.map(({ host }) => host), ...served], width);
    },
  );
}

/** Names the ports that `p2p:relay.open` opens. */
function renderOpenRelays({ hosts }: FleetPlan, width: number): string[] {
  const ports = [...hosts.values()].flatMap((host) =>
    host.action === "deploy" && host.openRelay ? `${printable(host.name)}:${host.networkPort}` : [],
  );
  const whom = "to any address".split(" ");
  return ports.length === 0 ? [] : [renderList("  open       ", [...ports, ...whom], width)];
}

/**
 * Lists each node that has a forwarder with its number, its address, and its paths in the order in which they are
 * tried.
 */
function renderNodes({ hosts, methods }: FleetPlan, width: number): string[] {
  const nodes = [...hosts.values()].flatMap((host) =>
    host.action === "deploy" && host.forwarded ? [host] : [],
  );
  if (nodes.length === 0) return [];
  const rows = nodes.map((host) => {
    const paths = pathsTo(host, methods).map((path) => (host.addresses[path] ? path : `${path}*`));
    const ways = [...paths, ...relayOf(host)].join(" ");
    const text = host.entryOnly ? `${ways} (knows only the entry)` : ways;
    return [printable(host.name), String(host.number), host.loopback, text.trim() || "none"];
  });
  const header = ["NODE", "NUMBER", "ADDRESS", "PATHS"].map((text) => colour.bold(text));
  const isMade = nodes.some(({ planned }) => planned.length > 0);
  return [
    renderTable([header, ...rows], width),
    ...(isMade ? ["* made by this stack; the inventory has no address for it"] : []),
    "",
  ];
}

/** Names a host's relay path, with the relays if the forwarders use them. Otherwise the daemon may use any relay. */
function relayOf({ relay, mailboxes }: DeployHostPlan): string[] {
  if (mailboxes.length > 0) return [`relay (${mailboxes.join(", ")})`];
  return relay ? ["relay"] : [];
}

const PAINT = {
  deploy: colour.green,
  member: colour.green,
  skip: colour.dim,
  refused: colour.red,
} as const;

function rowOf(host: HostPlan, { voters }: FleetPlan): string[] {
  const isDeployed = host.action === "deploy";
  const isRejected = voters.rejected.some(({ node }) => node === host.name);
  const voter = isDeployed && host.voter ? "yes" : isRejected ? "rejected" : "-";
  return [
    printable(host.name),
    host.provider,
    PAINT[shownAction(host)](shownAction(host)),
    isDeployed ? host.supervisor : "-",
    isDeployed ? transportOf(host) : "-",
    isDeployed ? paintExposure(host.exposure) : "-",
    voter,
    // Elsewhere "absent" means uninstalled. The JSON keeps the word, because scripts may compare it.
    host.reason.replace("status: absent, taken as ready", "no status, which counts as ready"),
  ];
}

function transportOf({ relay, transport: { kind } }: DeployHostPlan): string {
  return relay && kind !== "relay" ? `${kind}+relay` : kind;
}

function paintExposure(exposure: Exposure): string {
  return exposure === "all, exposed" ? colour.red(exposure) : exposure;
}

/** Escapes a host name for the terminal, because keys of the file may contain any character. */
function printable(name: string): string {
  return /^[\w.-]+$/.test(name) ? name : JSON.stringify(name.slice(0, 60));
}
