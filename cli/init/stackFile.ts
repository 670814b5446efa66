/** Creates a stack's settings file that lists every setting with its meaning, and with its default where it is not set. */

import { parse } from "yaml";
import { toYaml } from "../../hosts/yamlText";
import { SECRETS } from "../../components/fleet/settings/secrets";
import { DEFAULT_INVENTORY } from "../inventoryFile";

interface ConfigKey {
  readonly default: unknown;
  readonly description: string;
}

const WIDTH = 100;

/** A new stack gets these settings. They are not the defaults, because they would change what existing stacks do. */
const NEW_STACK_SETTINGS = { onboarding: "automatic" };

/**
 * Renders the file so that it ends with a setting. When Pulumi rewrites it, comments after the last setting lose their
 * indentation, and would be outside `config:` once they are uncommented.
 * @param project text of this package's Pulumi.yaml, which describes every setting
 * @param given values by the setting's name
 */
export function renderStackFile(
  project: string,
  stack: string,
  given: Readonly<Record<string, unknown>> = {},
): string {
  const { config } = parse(project) as { config: Readonly<Record<string, ConfigKey>> };
  const keys = Object.entries(config).filter(([name]) => name !== "inventory");
  const chosen: Readonly<Record<string, unknown>> = { ...NEW_STACK_SETTINGS, ...given };
  return [
    `# Settings of the stack ${stack}. Uncomment a key to set it; the value shown is its default.`,
    "# Keys that commands have set are at the end of the file: change those there.",
    "# The pages under docs/ are in node_modules/p2p-fleet/docs/.",
    "config:",
    ...keys.flatMap(([name, { default: value, description }]) => [
      ...wrap(description),
      chosen[name]
        ? renderSetting(name, chosen[name]).replace(/^/gm, "  ")
        : `  # ${renderSetting(name, value)}`,
      "",
    ]),
    "  # `npx fleet secrets` makes the random secrets. Others are set by command, which asks for them:",
    ...SECRETS.map((name) => `  #   pulumi config set --secret p2p:${name} --stack ${stack}`),
    "",
    "  # Path of the inventory, relative to this folder.",
    `  p2p:inventory: ${DEFAULT_INVENTORY}`,
    "",
  ].join("\n");
}

function renderSetting(name: string, value: unknown): string {
  return toYaml({ [`p2p:${name}`]: value }, { hasShortLists: true }).trim();
}

/** Wraps a text into comment lines, none of which begins like a setting that could be uncommented. */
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
