/** Creates a stack's settings file that lists every setting with its meaning and default, commented out. */

import { parse, stringify } from "yaml";
import { SECRETS } from "../../components/fleet/settings/secrets";
import { DEFAULT_INVENTORY } from "../inventoryFile";

interface ConfigKey {
  readonly default: unknown;
  readonly description: string;
}

const WIDTH = 100;

/**
 * @param project text of this package's Pulumi.yaml, which describes every setting
 */
export function renderStackFile(project: string, stack: string): string {
  const { config } = parse(project) as { config: Readonly<Record<string, ConfigKey>> };
  const keys = Object.entries(config).filter(([name]) => name !== "inventory");
  return [
    `# Settings of the stack ${stack}. Uncomment a key to set it; the value shown is its default.`,
    "# The pages under docs/ are in node_modules/p2p-fleet/docs/.",
    "config:",
    "  # Path of the inventory, relative to this folder.",
    `  p2p:inventory: ${DEFAULT_INVENTORY}`,
    ...keys.flatMap(([name, { default: value, description }]) => [
      "",
      ...wrap(description),
      `  # ${stringify({ [`p2p:${name}`]: value }, { compat: "yaml-1.1" }).trim()}`,
    ]),
    "",
    "  # Secrets are set by command, which asks for them and encrypts them:",
    ...SECRETS.map((name) => `  #   pulumi config set --secret p2p:${name} --stack ${stack}`),
    "",
  ].join("\n");
}

/** Comment lines of a text; none begins like a setting that could be uncommented. */
function wrap(text: string): string[] {
  const lines: string[] = [];
  for (const word of text.split(/\s+/)) {
    const last = lines.at(-1);
    if (last !== undefined && (last.length + word.length < WIDTH || word.startsWith("p2p:")))
      lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(`  # ${word}`);
  }
  return lines;
}
