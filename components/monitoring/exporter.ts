import { MODULES } from "../host/agent";
import { onePythonFile } from "../host/onePythonFile";
import { readSource } from "../host/sources";

const OWN = [
  "trouble",
  "exposition",
  "running",
  "daemon_state",
  "daemon_watch",
  "member_watch",
  "surroundings",
  "alterations",
  "monitor_view",
  "gpu_watch",
  "work_watch",
  "queue_watch",
  "round_watch",
  "own_page",
  "exporter",
] as const;

/** The exporter uses the agent's modules, so that both report the same about a host: those that it imports, in the agent's order. */
function sharedModules(): string[] {
  const needed = new Set(OWN.flatMap((name) => importsOf(`exporter/${name}.py`)));
  // A module imports only those before it.
  for (const name of [...MODULES].reverse())
    if (needed.has(name)) for (const other of importsOf(`host/${name}.py`)) needed.add(other);
  return MODULES.filter((name) => needed.has(name));
}

function importsOf(path: string): string[] {
  const lines = readSource(`payload/${path}`).matchAll(/^(?:from (\w+) |import ([\w, ]+))/gm);
  return [...lines].flatMap(([, from, names]) => from ?? names?.trim().split(", ") ?? []);
}

let cached: string | undefined;

/** Text of the exporter. */
export function exporterProgram(): string {
  cached ??= onePythonFile("The exporter", [
    ...sharedModules().map((name) => `host/${name}.py`),
    ...OWN.map((name) => `exporter/${name}.py`),
  ]);
  return cached;
}
