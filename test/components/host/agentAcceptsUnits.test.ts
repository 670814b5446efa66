/**
 * The agent refuses a unit, program or job that would not start our launcher (payload/agent/services/units.py). Simulated
 * hosts do not run that check, so here it reads what we render, for every supervisor and every key of the inventory.
 */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { EMPTY_PART } from "../../../components/host/hostPart";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { type HostPart, type ServiceManager } from "../../../components/host/spec";
import { loadInventory } from "../../../hosts/inventory";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { HOST_SCHEMA, SUPERVISORS } from "../../../hosts/schema";
import { itUnless } from "../../skip";
import { canRun } from "./tools";

/** Each key is tried with the first two of these values that its type accepts. Add one if a new type accepts none. */
const VALUES = ["true", "false", "7", "-7", "1.5", "2G", "word", "/srv/folder"];

const EVERYTHING: HostPart = {
  ...EMPTY_PART,
  limits: { memory: "48G", processes: 4096 },
  starter: ["/bin/env"],
  services: [
    {
      name: "forwarder",
      argv: ["/bin/true"],
      environment: {},
      user: "root",
      tools: [],
      files: [],
      secrets: {},
      ready: null,
      readySeconds: 5,
      cutsOff: false,
    },
  ],
  teamServices: [
    {
      name: "loop",
      program: { argv: ["loop.py"], environment: {} },
      memory: "8G",
      startSeconds: 5,
    },
  ],
};

/** The host has an older text, because the agent checks only a replacement. Its programs are missing, so no parser runs. */
const CHECK = `
import json, sys
from unittest import mock
from agent.dry_start import starters, trial
from agent.paths import SERVICE
from agent.services import services, support, units

for unit in json.load(sys.stdin):
    name = unit["name"]
    with mock.patch("agent.machine.inspection.supervisord", return_value=(None, [], None)):
        service = services.KINDS[unit["manager"]](name=support.PREFIX + name if name else SERVICE)
    service.text = lambda: "an older text"
    program = support.folder_of(name) + "/run" if name else starters.LAUNCHER
    try:
        with mock.patch("os.access", return_value=False):
            units.check(service, unit["text"], program, unit["user"])
    except trial.Refused as error:
        print(unit["manager"], name or "daemon", "with", unit["entry"], error)
`;

interface Unit {
  readonly manager: ServiceManager;
  /** The name of a service, or null for the daemon. */
  readonly name: string | null;
  readonly user: string;
  readonly text: string;
  readonly entry: string;
}

function planWith(keys: Readonly<Record<string, string>>): DeployHostPlan | undefined {
  const usual = {
    ssh_host: "203.0.113.10",
    role: "coordinator",
    p2p_enabled: true,
    ringrift_path: "/opt/ai-service",
  };
  const text = JSON.stringify({ p2p_voters: ["h1"], hosts: { h1: { ...usual, ...keys } } });
  const host = loadInventory(text, "hosts.yaml").plan?.hosts.get("h1");
  return host?.action === "deploy" ? host : undefined;
}

function unitsOf(keys: Readonly<Record<string, string>>, parts: readonly HostPart[]): Unit[] {
  const plan = planWith(keys);
  if (!plan) return [];
  const options = { inventory: null, clusterToken: null, parts };
  const { release } = renderActivate(plan, options);
  const services = [...renderPrepare(plan, options).services, ...(release.services ?? [])];
  return [{ ...release, name: null }, ...services].map(({ name, user, service: text }) => ({
    manager: release.manager,
    name,
    user,
    text,
    entry: JSON.stringify(keys),
  }));
}

function refusalsOf(units: readonly Unit[]): string[] {
  const cwd = join(__dirname, "../../../payload");
  const output = execFileSync("python3", ["-Bc", CHECK], {
    cwd,
    input: JSON.stringify(units),
    encoding: "utf8",
  });
  return output.split("\n").filter(Boolean);
}

const withPython = itUnless(!canRun("python3", ["--version"]) && "needs python3");

describe.each(SUPERVISORS)("under %s, the agent", (supervisor) => {
  withPython("accepts the daemon's unit, whichever key the host has", () => {
    const entries = Object.entries(HOST_SCHEMA).flatMap(([key, type]) =>
      VALUES.filter((value) => type.safeParse(value).success)
        .slice(0, 2)
        .map((value) => ({ [key]: value })),
    );
    const units = entries.flatMap((keys) => unitsOf({ supervisor, ...keys }, []));
    expect(units.length).toBeGreaterThan(40);
    expect(refusalsOf(units)).toEqual([]);
  });

  withPython(
    "accepts the units of a host with limits and services, but none with another command",
    () => {
      const units = unitsOf({ supervisor }, [EVERYTHING]);
      expect(units.map(({ manager }) => manager)).toEqual(Array(3).fill(supervisor));
      expect(refusalsOf(units)).toEqual([]);
      const wrapped = units.map((unit) => ({
        ...unit,
        text: unit.text.replace(/\/opt\/\S+\/run/, "/usr/bin/nice $&"),
      }));
      expect(refusalsOf(wrapped)).toHaveLength(3);
    },
  );
});
