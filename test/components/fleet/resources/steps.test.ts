import * as pulumi from "@pulumi/pulumi";
import { valueOf } from "../../../../components/fleet/resources/engineRecord";
import { HostParent, P2pHost } from "../../../../components/fleet/resources/p2pHost";
import { steps } from "../../../../components/fleet/resources/steps";
import { type PrepareSpec } from "../../../../components/host/spec";
import { CONNECTION, quietly, startMocks } from "../../mocks";

// Mocks have no hooks: test/e2e/runners.test.ts covers those.

quietly();
afterEach(() => jest.useRealTimers());

it("does not count the time in which commands occupy the engine's slots against a time limit", async () => {
  await startMocks(() => ({}));
  jest.useFakeTimers();
  const ended = jest.fn();
  void steps().whileOpen(() => new Promise((resolve) => setTimeout(resolve, 600_000)));
  void valueOf(pulumi.output(new Promise(() => undefined)), 120_000).then(ended);
  await jest.advanceTimersByTimeAsync(710_000);
  expect(ended).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(20_000);
  expect(ended).toHaveBeenCalledWith(undefined);
});

it("runs a prepare with passwords itself, also if the plugin is chosen", async () => {
  const registered = await startMocks(() => ({ stdout: "" }));
  const run = jest.fn().mockResolvedValue({ kind: "lost", why: "cut" });
  const runner = {
    connector: { runPhase: run, disarm: jest.fn() },
    commandRunner: "plugin",
  } as const;
  const host = new P2pHost(
    "w1",
    { connection: CONNECTION, runner },
    { parent: new HostParent("hosts") },
  );
  const spec = { state: "present", node: "w1", files: [], services: [] } as unknown as PrepareSpec;
  const login = { setting: "proxy", password: "planted" } as never;
  await host.prepare({ spec, decision: { kind: "needed", drift: [], nonce: "1" } }, undefined, [
    login,
  ]);
  expect(run.mock.calls).toEqual([[CONNECTION, "prepare", expect.stringContaining("planted")]]);
  expect(JSON.stringify(registered)).not.toMatch(/planted|"create"/);
});
