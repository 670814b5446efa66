/** What the plan of a first installation asks a person to approve, and the advice under plain Pulumi. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { withVariables } from "../../../../components/fleet/common/overrides";
import { renderRun } from "../../../../components/fleet/plan/outlook";
import { projectRoot } from "../../../../components/shared/projectRoot";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { recapOf, screensOf } from "./screens";

withoutWaiting();

let stack: SimulatedStack;
const oneLine = (text: string): string => text.replace(/\s+/g, " ");
const screen = async () => oneLine(screensOf(await recapOf(stack, "preview")).terminal);

beforeEach(() => {
  const names = ["h1", "h2", "h3"];
  stack = new SimulatedStack(names, names);
  stack.settings = {
    source: sourceAt(1),
    paths: { enabled: true },
    identitySecret: "ab".repeat(32),
    ringrift: true,
    firewall: { allow: ["198.51.100.9"] },
  };
});

it("names services, ports and packages once for alike hosts, also in the comment, and not again", async () => {
  const { terminal, comment } = screensOf(await recapOf(stack, "preview"));
  const [section = ""] = /^First installations:\n( .*\n)+/m.exec(terminal) ?? [];
  expect(comment).toContain(section);
  expect(oneLine(section)).toBe(
    [
      "First installations: h1, h2, h3: install",
      "services under systemd: the daemon, forwarder (proxy between the daemons), copier (copies files between hosts)",
      "firewall closes ports 4321, 7947, 8766, 8770, 8771, 8772, 8779, 8790 to everybody except the host itself, the tailnet, 198.51.100.9, hosts of the fleet",
      "system packages, where missing: python3, python3-pip, python3-venv, git, nftables, rsync",
      "h1: service training-loop: /opt/ringrift-p2p/venv/bin/python scripts/master_loop.py ",
    ].join(" "),
  );
  await stack.up();
  expect(await screen()).toMatch(
    /^Plan: no changes to the fleet\. Unchanged since the last up: 1 note/,
  );
  stack.settings["env"] = { THREADS: "2" };
  expect(await screen()).not.toContain("system packages");
});

it("names the training loop of a self-managed leader, and only with its first folder", async () => {
  stack.edit("h1", { p2p_managed: false, supervisor: "launchd" });
  const { terminal, comment } = screensOf(await recapOf(stack, "preview"));
  for (const text of [terminal, comment])
    expect(oneLine(text)).toMatch(
      /h1: the stack gets .* service training-loop: \S+ scripts\/master_/,
    );
  await stack.up();
  stack.settings["env"] = { THREADS: "2" };
  expect(await screen()).toMatch(/^(?!.*services of its folder).*h1: the stack gets a new folder/);
});

it("promises no closed port where there will be no rules", async () => {
  stack.settings["firewall"] = { hosts: { h2: "off" } };
  const firewall = {
    able: false,
    backend: null,
    state: "absent",
    digest: null,
    boot: false,
    edits: null,
  } as const;
  stack.hosts.moreFacts = (name) =>
    name === "h3" ? { firewall: { ...firewall, managers: [] } } : {};
  const text = await screen();
  expect(text).toMatch(/ h2: firewall: no rules of ours/);
  expect(text).toMatch(/ h3: firewall: this container cannot set rules/);
  expect(text.match(/firewall closes/g)).toHaveLength(1);
});

it("names every package that the agent can install", async () => {
  const folder = join(projectRoot(), "payload/agent");
  const calls = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".py"))
    .flatMap(
      (file) => readFileSync(join(folder, file), "utf8").match(/packages\.install\(.*/g) ?? [],
    );
  const names = calls.flatMap((call) =>
    [...call.matchAll(/(?<!\w)\["([\w-]+)"\]/g)].map(([, name]) => name),
  );
  const [, listed = ""] = /where missing: ((?:\S+, )*\S+)/.exec(await screen()) ?? [];
  expect(new Set(listed.split(", "))).toEqual(new Set(["python3", ...names]));
});

it("advises variables under plain Pulumi, and flags under fleet", async () => {
  const recap = await recapOf(stack, "preview");
  const lines = Array.from({ length: 20 }, String);
  const entries = [{ section: "values", hosts: [], name: "file", text: "new", lines }] as const;
  const long = { ...recap, plan: recap.plan && { ...recap.plan, entries } };
  expect(renderRun(long, 96)).toContain("P2P_DETAILS=1 shows all");
  expect(renderRun(long, 96, { by: "fleet" })).toContain("--details shows all");
  expect(withVariables("use --end-jobs, without --limit or --target")).toBe(
    "use P2P_END_JOBS=true, without P2P_LIMIT or --target",
  );
});
