/** The settings of components/fleet/settings/schema.ts as the `config:` section of Pulumi.yaml and as tables. */

import { Document, Scalar } from "yaml";
import * as z from "zod";
import { SETTINGS } from "../../../components/fleet/settings/schema";
import { SECRET_MEANINGS } from "../../../components/fleet/settings/secrets";
import { table } from "./markdown";

/** The used part of a JSON schema; `unset` is our own. */
interface Documented {
  readonly type?: string;
  readonly items?: Documented;
  readonly anyOf?: readonly Documented[];
  readonly properties?: Readonly<Record<string, Documented>>;
  readonly required?: readonly string[];
  readonly default?: unknown;
  readonly description?: string;
  readonly unset?: string;
}

interface Row {
  readonly key: string;
  readonly fallback: string;
  readonly description: string;
}

function documented(): Readonly<Record<string, Documented>> {
  const options = { io: "input", unrepresentable: "any" } as const;
  return (z.toJSONSchema(SETTINGS, options) as Documented).properties ?? {};
}

/** The type that the engine checks; undefined if there are several. */
function typeOf({ type, anyOf = [] }: Documented): string | undefined {
  const types = new Set(anyOf.map(typeOf).filter((one) => one !== "null"));
  return type ?? (types.size === 1 ? [...types][0] : undefined);
}

function fallbackOf({ default: value, unset }: Documented, isRequired: boolean): string {
  if (unset !== undefined) return unset;
  if (value === undefined || value === "") return isRequired ? "required" : "none";
  if (Array.isArray(value)) return `\`[${value.join(", ")}]\``;
  return `\`${typeof value === "object" ? JSON.stringify(value) : String(value)}\``;
}

/** The keys of a group. Mappings without a description are replaced by their keys. */
function rowsOf(group: Documented, above = ""): Row[] {
  const { properties = {}, required = [] } =
    group.anyOf?.find((one) => one.properties !== undefined) ?? group;
  return Object.entries(properties).flatMap(([name, one]) => {
    const key = `${above}${name}`;
    if (one.description === undefined) return rowsOf(one, `${key}.`);
    const fallback = fallbackOf(one, required.includes(name));
    return [{ key, fallback, description: one.description }];
  });
}

/** Descriptions link to pages from the project's folder, but the tables are in docs/reference/. */
function linked(description: string): string {
  return description.replace(/\[docs\/([^\]]+)\]\(docs\//g, "[$1](../");
}

function tableOf(rows: readonly Row[]): string {
  return table(
    ["key", "default", "meaning"],
    rows.map(({ key, fallback, description }) => [`\`${key}\``, fallback, linked(description)]),
  );
}

/** Every setting; secrets last. */
export function settingsTable(): string {
  const secrets = Object.entries(SECRET_MEANINGS).map(([key, description]) => {
    return { key, fallback: "none (secret)", description };
  });
  const settings = Object.entries(documented()).map(([key, one]) => {
    return { key, fallback: fallbackOf(one, false), description: one.description ?? "" };
  });
  return tableOf([...settings, ...secrets]);
}

/** The keys of one mapping, such as `p2p:tailnet`. */
export function groupTable(name: string): string {
  const group = documented()[name];
  if (group === undefined) throw new Error(`no setting is called ${name}`);
  return tableOf(rowsOf(group));
}

/** Replaces the section in the text of Pulumi.yaml, where it is the last one. */
export function withConfigSection(project: string): string {
  const section = new Document({}, { compat: "yaml-1.1" });
  for (const [name, one] of Object.entries(documented())) {
    // The engine would refuse the empty text, which stands for an absent setting, as a boolean.
    const type = typeOf(one) === "boolean" && one.default === undefined ? undefined : typeOf(one);
    const keys = rowsOf(one).map(({ key, fallback }) => `${key} (${fallback})`);
    const about = [one.description, ...(keys.length > 0 ? [`Keys: ${keys.join(", ")}.`] : [])];
    const description = new Scalar(plain(about.join(" ")));
    if (description.value.length > 85) description.type = "BLOCK_FOLDED";
    section.setIn(["config", name], {
      ...(type === undefined ? {} : { type }),
      ...(one.items && { items: { type: typeOf(one.items) } }),
      default: one.default ?? (type === "object" ? {} : ""),
      description,
    });
  }
  return project.replace(/^config:\n[\s\S]*/m, section.toString({ lineWidth: 110 }));
}

/** Without Markdown. */
function plain(text: string): string {
  return text.replace(/\[([^\]]+)\]\([^)]+\)/g, "$1").replaceAll("`", "");
}
