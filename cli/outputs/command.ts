/** `fleet outputs` prints the stack's outputs in the orchestrator's formats. */

import { Command, Option } from "commander";
import { START_PROVIDERS, type StartProvider } from "../../components/features/rentals/startScript";
import { wantsDetails } from "../../components/fleet/common/recapFile";
import { type Recap } from "../../components/fleet/report/report";
import { renderText } from "../../components/fleet/report/text";
import { renderNodeConf } from "../../hosts/plan/nodeConf";
import { toYaml } from "../../hosts/yamlText";
import { notes } from "../shared/options/helpText";
import { stackForPulumi } from "../shared/stack/choice";
import { type StackOutputs } from "../shared/stack/outputs";
import { tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { startScript, startVariables } from "./onstart";

export const FORMATS = [
  "json",
  "peers",
  "voters",
  "node-conf",
  "env",
  "p2p-discovery",
  "recap",
  "report",
  "retry",
] as const;
export type Format = (typeof FORMATS)[number];

/** These formats are for rented machines, and need more than the common outputs. */
const ONSTART = { onstart: startScript, "onstart-env": startVariables } as const;
type OnstartFormat = keyof typeof ONSTART;

interface OutputsOptions {
  readonly format: Format | OnstartFormat | "node";
  readonly provider?: StartProvider;
  readonly stack?: string;
  readonly from?: string;
  readonly host?: string;
  readonly out?: string;
}

export function outputsCommand(): Command {
  return new Command("outputs")
    .description("Print the stack's outputs for the orchestrator, or the last run's recap.")
    .addOption(
      new Option("-f, --format <format>", "what to print")
        .choices([...FORMATS, ...Object.keys(ONSTART), "node"])
        .default("json"),
    )
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("--from <file>", "JSON of `pulumi stack output --json`; - reads standard input")
    .option(
      "--host <name>",
      "the host whose node.conf is printed (--format node-conf), or whose folder is written (--format node)",
    )
    .option("--out <folder>", "where --format node writes the folder (default: NAME-node)")
    .addOption(
      new Option(
        "--provider <name>",
        "the provider whose machines run the script of --format onstart",
      ).choices(START_PROVIDERS),
    )
    .addHelpText(
      "after",
      notes(
        "Formats: recap is the end of the last run for a terminal, report the same as Markdown, retry the value for --limit that retries pending and failed hosts (an empty line if there are none), onstart the script with which a rented machine joins the fleet by itself (user data for cloud-init contains its keys, which are secrets), onstart-env the variables with the keys that a container's script reads, which are secrets (docs/operate/self-provisioning.md).",
        "The format node writes the folder from which a host with p2p_managed: false is installed, and prints its path. The folder contains secrets (docs/operate/self-managed.md).",
        "Exit codes: 0 printed, 2 wrong usage or no outputs.",
        "Example: fleet outputs --format peers",
      ),
    )
    .action(async (given: OutputsOptions) => {
      // These are imported late, because building the outputs' schema would slow every command's start.
      const { readOutputs } = await import("../shared/stack/outputs");
      const { writeNodeFolder } = await import("../shared/stack/nodeFolder");
      const needsStack = given.stack === undefined && given.from === undefined;
      const options = needsStack ? { ...given, stack: stackForPulumi().option } : given;
      const { format, host } = options;
      if (format === "node") return void process.stdout.write(writeNodeFolder(options));
      if (options.out !== undefined) throw new UsageError("--out is only for --format node");
      const text =
        format in ONSTART
          ? ONSTART[format as OnstartFormat](options)
          : renderOutputs(readOutputs(options), format as Format, host);
      process.stdout.write(text);
    });
}

/**
 * Renders the outputs in one format.
 * @param host only for `node-conf`
 * @throws UsageError for a host without node.conf
 */
export function renderOutputs(outputs: StackOutputs, format: Format, host?: string): string {
  switch (format) {
    case "json":
      return `${JSON.stringify(outputs, null, 2)}\n`;
    case "peers":
      return `${outputs.peers.join(",")}\n`;
    case "voters":
      return `${outputs.voters.join(",")}\n`;
    case "node-conf":
      return renderNodeConfs(outputs.nodeConf, host);
    case "env":
      return renderNodeConf(fleetEnvironment(outputs));
    case "p2p-discovery":
      return toYaml(discoveryYaml(outputs));
    case "recap":
      return renderStored(recapOf(outputs));
    case "report":
      return outputs.report ?? "";
    case "retry":
      return `${recapOf(outputs).retry ?? ""}\n`;
  }
}

/** Only a run changes the stored recap, although a deferred host can switch without one. */
function renderStored(recap: Recap): string {
  const text = renderText(recap, tableWidth(), undefined, wantsDetails());
  return recap.groups.some(({ kind }) => kind === "deferred")
    ? `As the last up ended. Deferred hosts may have switched since: npx fleet status\n${text}`
    : text;
}

/**
 * Returns the last run's recap.
 * @throws UsageError if the outputs come from an older version
 */
function recapOf({ recap }: StackOutputs): Recap {
  if (recap === undefined) throw new UsageError("the stack has no recap yet", "run pulumi up");
  return recap.version?.startsWith("0.6.")
    ? { ...recap, groups: recap.groups.map(withCommandLine) }
    : recap;
}

/** Marks the command in a hold of 0.6.0, which stored no `line`. A command that is cut or wrapped is not safe to paste. */
function withCommandLine(group: Recap["groups"][number]): Recap["groups"][number] {
  const [, line] = /run as root there: (.+)/.exec(group.detail) ?? [];
  return group.kind === "held" && line ? { ...group, line } : group;
}

function renderNodeConfs(files: Readonly<Record<string, string>>, host?: string): string {
  if (host === undefined)
    return Object.entries(files)
      .map(([name, text]) => `# ${name}\n${text}`)
      .join("\n");
  const text = Object.hasOwn(files, host) ? files[host] : undefined;
  if (text === undefined)
    throw new UsageError(`${JSON.stringify(host)} has no node.conf: it is not deployed`);
  return text;
}

/** Returns the variables that are the same for every node. The others are in each host's node.conf. */
function fleetEnvironment({ seeds, voters, quorum }: StackOutputs): Record<string, string> {
  return {
    RINGRIFT_P2P_BOOTSTRAP_SEEDS: seeds.join(","),
    RINGRIFT_P2P_VOTERS: voters.join(","),
    RINGRIFT_P2P_VOTER_MIN_QUORUM: String(quorum.required),
    RINGRIFT_VOTER_MIN_QUORUM: String(quorum.required),
  };
}

/** Returns the inventory's own keys, and the computed `p2p_loopback` and `p2p_paths`, which it need not contain. */
function discoveryYaml({ p2pDiscovery }: StackOutputs): unknown {
  const { methods, cloudflare_endpoint, nodes } = p2pDiscovery;
  return {
    p2p_discovery: { methods, ...(cloudflare_endpoint === null ? {} : { cloudflare_endpoint }) },
    hosts: Object.fromEntries(
      Object.entries(nodes).map(([name, node]) => [name, discoveryHost(node)]),
    ),
  };
}

type DiscoveryNode = StackOutputs["p2pDiscovery"]["nodes"][string];

function discoveryHost(node: DiscoveryNode): Record<string, unknown> {
  const values = {
    p2p_number: node.number,
    p2p_loopback: node.loopback,
    tailscale_ip: node.tailscale_ip,
    p2p_url: node.p2p_url,
    p2p_public_host: node.direct,
    p2p_public_port: node.direct_port,
    p2p_methods: node.methods,
    p2p_paths: node.paths,
  };
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null));
}
