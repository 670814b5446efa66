/** Finds the variables and the words of commands in a file of Pulumi that would reach the hosts with another text than the file has. Pure. */

import { type Document, visit } from "yaml";
import { isRecord } from "../../shared/pulumiFiles/projectFile";
import { valuesOf } from "../../shared/pulumiFiles/pulumiYaml";

/** Stands for a value without quotes that Pulumi has converted, such as 0123 to 83. */
class Converted {
  constructor(
    readonly written: string,
    readonly sent: string,
    readonly offset: number,
  ) {}
}

export interface ConvertedVariable {
  readonly path: string;
  readonly offset: number;
  readonly message: string;
  readonly hint: string;
}

/** The settings that hold variables, and those that hold commands. Pulumi.yaml wraps a setting in `value` or `default`. */
const VARIABLE = /^p2p:(config:)?((?<secret>secretEnv)|env|services(\.[^.]+){1,2}\.env)\./;
const WORD = /^p2p:(config:)?(services(\.[^.]+){1,2}\.command|rollout(\.\w+)?\.canaryCommand)\[/;

/** Returns the variables and words whose text Pulumi changes, also those that come from an anchor. */
export function convertedVariables(document: Document): ConvertedVariable[] {
  if (document.errors.length > 0) return [];
  const marked = document.clone();
  visit(marked, {
    Scalar(role, node) {
      const { source = "", range, type, value } = node;
      if (role === "key" || type !== "PLAIN" || value === null || String(value) === source) return;
      node.value = new Converted(source, String(value), range?.[0] ?? 0);
    },
  });
  const { config } = Object(valuesOf(marked)) as { config?: unknown };
  return convertedIn(config, "").flatMap(([path, { written, sent, offset }]) => {
    const found = VARIABLE.exec(path) ?? WORD.exec(path);
    if (!found) return [];
    const advice = found.groups?.["secret"]
      ? {
          message: "has no quotes, so Pulumi changes its text",
          hint: `set it again with pulumi config set --secret --path ${path}`,
        }
      : {
          message: `has no quotes, so Pulumi turns ${written} into ${sent}`,
          hint: `write "${written}" for that text, which restarts what runs with the other; or "${sent}", which restarts nothing`,
        };
    return [{ path, offset, ...advice }];
  });
}

function convertedIn(value: unknown, path: string): [string, Converted][] {
  if (value instanceof Converted) return [[path, value]];
  if (Array.isArray(value)) return value.flatMap((item, at) => convertedIn(item, `${path}[${at}]`));
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    convertedIn(inner, path ? `${path}.${key}` : key),
  );
}
