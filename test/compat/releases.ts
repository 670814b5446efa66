/** The released versions, with the projects that their users wrote and what was recorded from them. */

import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import * as z from "zod";

export const FIXTURES = join(__dirname, "fixtures");

const script = z.strictObject({
  /** For bash, with `-e` and `pipefail`, in the project's folder. */
  run: z.string(),
  code: z.int().default(0),
  /** Texts in its standard output or error. */
  says: z.array(z.string()).default([]),
  /** What has to stay of the standard output that the release printed; see faults.ts. */
  keeps: z.enum(["text", "json", "json keys"]).optional(),
});

const scripts = z.record(z.string().regex(/^[a-z0-9-]+$/), script).default({});

const description = z.strictObject({
  /** Whether the project has the package in node_modules, or is a checkout of it with the team's files on top. */
  layout: z.enum(["installed", "checkout"]),
  /** The lab's hosts that it uses. */
  hosts: z.array(z.string()).default([]),
  /** Run by the release only, on the lab. What they leave is the stored state that all other scripts find. */
  deploy: scripts,
  /** Each gets its own copy of the project, and the embedded engine. They contact no host. */
  offline: scripts,
  /** Run in order, on the stored hosts and the real CLI. */
  lab: scripts,
});

export type Script = z.infer<typeof script> & { readonly name: string };
export type Phase = "deploy" | "offline" | "lab";

export interface Project extends Readonly<Record<Phase, readonly Script[]>> {
  /** `VERSION/NAME` */
  readonly id: string;
  readonly folder: string;
  readonly layout: "installed" | "checkout";
  readonly hosts: readonly string[];
  /** The folder that the recording command writes. */
  readonly recorded: string;
}

/** `release.json`, which is written once all scripts have passed on the release. */
export interface ReleaseRecord {
  readonly commit: string;
  /** `digestOf` each project's folder, by its ID. */
  readonly projects: Readonly<Record<string, string>>;
}

/** Oldest first. */
export function versions(): string[] {
  return readdirSync(FIXTURES).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
}

export function projectsOf(version: string): Project[] {
  return readdirSync(join(FIXTURES, version), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => readProject(`${version}/${name}`));
}

function readProject(id: string): Project {
  const folder = join(FIXTURES, id);
  const file = join(folder, "scripts.yaml");
  const { data, error } = description.safeParse(parse(readFileSync(file, "utf8")));
  if (error) throw new Error(`${file}:\n${z.prettifyError(error)}`);
  const named = (phase: Phase) =>
    Object.entries(data[phase]).map(([name, one]) => ({ name, ...one }));
  const phases = { deploy: named("deploy"), offline: named("offline"), lab: named("lab") };
  const names = Object.values(phases).flatMap((all) => all.map(({ name }) => name));
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice) throw new Error(`${file}: two scripts are called ${twice}`);
  return { ...data, ...phases, id, folder, recorded: join(folder, "recorded") };
}

export const recordFile = (version: string): string => join(FIXTURES, version, "release.json");

export function recordOf(version: string): ReleaseRecord | undefined {
  const file = recordFile(version);
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as ReleaseRecord) : undefined;
}

/** Relative paths, sorted. */
export function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => statSync(join(folder, name)).isFile())
    .sort();
}

/** Of all files in a folder, and of a value. */
export function digestOf(folder: string, value: unknown = null): string {
  const hash = createHash("sha256").update(JSON.stringify(value));
  for (const name of filesIn(folder))
    hash.update(`\0${name}\0`).update(readFileSync(join(folder, name)));
  return hash.digest("hex").slice(0, 16);
}

/** The file with what a script printed on its release. */
export const outputFile = (project: Project, { name }: Script): string =>
  join(project.recorded, `${name}.out`);
