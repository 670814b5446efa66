import { execFileSync } from "node:child_process";
import { REMEDIES } from "../../cli/shared/health/problems";
import { catalogue } from "../../components/fleet/conditions/catalogue";
import { renderText } from "../../components/fleet/report/text";
import "../../components/fleet/work/obstacles";
import "../../components/fleet/report/states";
import { read } from "../docs/pages";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

it("has every condition of the sources, with a remedy and with an alert that exists", () => {
  const found = execFileSync(
    "grep",
    ["-rhA1", "--include=*.ts", " condition({", "components", "cli"],
    {
      encoding: "utf8",
    },
  );
  const codes = [...found.matchAll(/code: "(.*)"/g)].map(([, code]) => code);
  expect([...catalogue().keys()].sort()).toEqual(codes.sort());
  expect(codes).toEqual(expect.arrayContaining(Object.keys(REMEDIES)));
  for (const { code, remedy, alert } of catalogue().values()) {
    expect(`${code}: ${remedy}`).toMatch(/^[a-z-]+: \S+ \S+ \S/);
    if (alert) expect(read("docs/runbook.md")).toContain(`# ${alert}\n`);
  }
});

it("shows all holds of a host at once, each with its code and its remedy", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w1", "w2"]);
  stack.settings = { source: sourceAt(1) };
  expect((await stack.up()).recap.conditions).toBeUndefined();
  stack.settings = { source: sourceAt(2) };
  stack.hosts.faults.set("w1", "training");
  const probe = stack.hosts.probe.bind(stack.hosts);
  jest.spyOn(stack.hosts, "probe").mockImplementation(async (...asked) => {
    const results = await probe(...asked);
    const result = results.get("w1");
    if (result?.class === "ready") result.facts.writtenBy = { version: "99.0.0", format: 99 };
    return results;
  });

  const { recap, said } = await stack.up();
  expect(recap.groups[0]).toMatchObject({
    kind: "held",
    hosts: ["w1"],
    code: "newer-version",
    also: [{ code: "training" }],
  });
  expect(said).toContain("also deferred: training runs here");
  expect(said).toContain("Codes: newer-version, training (docs/troubleshoot/reasons.md)");
  expect(renderText(recap, 100, undefined, true)).toContain("training: run up later");
  expect(stack.hosts.started).not.toContain("w1");

  const overridden = await stack.up({ P2P_ALLOW_DOWNGRADE: "true", P2P_END_JOBS: "true" });
  expect([overridden.recap.light, stack.hosts.started]).toEqual(["green", ["w1"]]);
});

it("shortens a standing note, and keeps its whole text for --details and the JSON", async () => {
  const stack = new SimulatedStack(["h1"]);
  stack.settings = { transfers: "off", ringrift: false };
  stack.hosts.moreFacts = (_, { service }) => ({ service: service && { ...service, boot: null } });
  await stack.up();
  const { recap, said } = await stack.up();
  expect(said).toContain("h1: not started at boot: no usable start script");
  expect(said).toContain("models will not reach the leader: see docs/operate/transfers.md");
  expect(renderText(recap, 200, undefined, true)).toContain("or it is no shell script");
  expect(recap.notices?.join()).toContain("nor training data the workers");
});

it("has no remedy with a command that would stand in for a step", () => {
  const withoutRule = [...catalogue().values()].filter(
    ({ light, step }) => light !== "green" && !step,
  );
  const withCommand = withoutRule.filter(({ remedy }) =>
    /\b(fleet|pulumi) [a-z]|\brun (a \w+ )?up\b/.test(remedy),
  );
  expect(withCommand.map(({ code }) => code)).toEqual([]);
});
