import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import * as pulumi from "@pulumi/pulumi";
import { stateOf } from "../../../cli/shared/leftovers/stack";
import { parseState } from "../../../cli/shared/stack/state";
import { FLEET_TYPE, packRecord, recordIn } from "../../../components/fleet/common/record";
import { FleetResource } from "../../../components/fleet/converge/fleetResource";
import { renderText } from "../../../components/fleet/report/text";
import { readConfig } from "../../../components/fleet/resources/config";
import { argumentSource } from "../../../components/fleet/resources/source";
import { makeGoals } from "../../../components/fleet/run/goals";
import { makeTask } from "../../../components/fleet/run/tasks";
import { type Facts } from "../../../components/host/facts";
import { Fleet } from "../../../components/program/component";
import {
  FORMAT,
  THIS_VERSION,
  VERSION,
  whyDowngrade,
  whyTooNew,
} from "../../../components/shared/version";
import { loadInventory } from "../../../hosts/inventory";
import { factsInOrder } from "../../../lab/simulation/factsInOrder";
import { inventoryOf } from "../../bench/syntheticInventory";
import { fleet, root } from "../../cli/run";
import { IDENTITY_SECRET, quietly, startStrictMocks } from "../mocks";
import { NO_SETTINGS } from "../noSettings";

const NEWER = { version: "9.1.0", format: FORMAT + 1 };
const ADVICE = `has format ${FORMAT + 1}, and p2p-fleet ${VERSION} knows formats up to ${FORMAT}: install p2p-fleet 9.1.0 or newer`;

quietly();

describe("the version", () => {
  it("is that of the command, the lock file and the changelog's first section", () => {
    const read = (file: string) => readFileSync(join(root, file), "utf8");
    expect(fleet(["--version"]).stdout).toBe(`${VERSION}\n`);
    expect(JSON.parse(read("package-lock.json"))).toMatchObject({ version: VERSION });
    expect(/^## ([\d.]+)/m.exec(read("CHANGELOG.md"))?.[1]).toBe(VERSION);
  });

  it("is no obstacle to commands other than runs: only the format counts", () => {
    for (const record of [undefined, null, { ...NEWER, format: FORMAT }])
      expect(whyTooNew("it", record)).toBeUndefined();
  });

  it.each([
    ["0.100.0", true],
    ["0.8.10", false],
    [`${VERSION}-rc.1`, false],
    [null, false],
  ])("%s makes a run a downgrade: %s", (version, isDowngrade) => {
    expect(whyDowngrade("it", { version, format: FORMAT }) !== undefined).toBe(isDowngrade);
  });

  it("has a format that 0.4.0 to 0.8.0 refuse", () => {
    expect(FORMAT).toBeGreaterThan(6);
  });

  it("is not repeated if a host has made it up", () => {
    expect(whyTooNew("it", { ...NEWER, version: "1; run curl" })).toMatch(/a newer p2p-fleet$/);
  });
});

describe("a stack", () => {
  const host = { ssh_host: "192.0.2.1", ringrift_path: "/srv/r", p2p_enabled: true };
  const args = {
    inventory: { p2p_voters: ["h1"], hosts: { h1: host } },
    probe: false,
    identitySecret: IDENTITY_SECRET,
  };
  const newer = { type: FLEET_TYPE, outputs: { writtenBy: NEWER, record: "packed otherwise" } };
  const start = (state: Record<string, unknown>) =>
    startStrictMocks((_, id, inputs) => ({ id, state: inputs }), true, undefined, state);

  it("has the version in its outputs and in the recap", async () => {
    await start({});
    const { writtenBy, recap, report } = await new Fleet("a", args).outputs;
    expect(writtenBy).toEqual(THIS_VERSION);
    for (const text of [recap && renderText(recap, 80), report])
      expect(text).toContain(`\nVersion: p2p-fleet ${VERSION}`);
  });

  it("keeps the record that 0.3.0 reads, with the format outside it", () => {
    const own = { version: 1, prefix: "", hasSelfReference: false } as const;
    const stored = packRecord({ ...own, outputs: { writtenBy: THIS_VERSION, hosts: {} } });
    const packed = gunzipSync(Buffer.from(stored["record"] as string, "base64"));
    expect(JSON.parse(packed.toString())).toEqual({ ...own, outputs: { hosts: {} } });
    expect(stored["writtenBy"]).toEqual(THIS_VERSION);
  });

  it("of a newer format is refused before its settings are read, and nothing is registered", async () => {
    const registered = await start({ [`urn:pulumi:test::p2p-fleet::${FLEET_TYPE}::a`]: newer });
    const source = () => argumentSource({ ...args, maxParallel: "of a newer kind" });
    const resource = new FleetResource("a", { source, features: [], isProgram: false });
    await expect(resource.result()).rejects.toThrow(`the stack ${ADVICE}. Nothing was changed`);
    await pulumi.runtime.disconnect();
    expect(registered.filter(({ type }) => type !== FLEET_TYPE)).toEqual([]);
  });

  it("of a newer version in this format is changed only by a run that allows a downgrade", async () => {
    const own = { version: 1, prefix: "", hasSelfReference: false } as const;
    const outputs = packRecord({ ...own, outputs: { writtenBy: { ...NEWER, format: FORMAT } } });
    const state = {
      [`urn:pulumi:test::p2p-fleet::${FLEET_TYPE}::a`]: { type: FLEET_TYPE, outputs },
    };
    const run = async (isPreview: boolean) => {
      await pulumi.runtime.disconnect();
      await startStrictMocks(
        (_, id, inputs) => ({ id, state: inputs }),
        isPreview,
        undefined,
        state,
      );
      // This mistake ends a run that has passed the check, before it reaches a host.
      const source = () => argumentSource({ ...args, maxParallel: "many" });
      return new FleetResource("a", { source, features: [], isProgram: false }).result();
    };
    await expect(run(false)).rejects.toThrow(/by p2p-fleet 9.1.0.*--allow-downgrade/);
    await expect(run(true)).rejects.toThrow("maxParallel");
    jest.replaceProperty(process, "env", { ...process.env, P2P_ALLOW_DOWNGRADE: "true" });
    await expect(run(false)).rejects.toThrow("maxParallel");
  });

  it("of a newer format is read as far as possible", () => {
    const record = { version: 1, prefix: "", hasSelfReference: false } as const;
    const outputs = packRecord({ ...record, outputs: { writtenBy: NEWER, hosts: { h1: {} } } });
    const known = stateOf(
      parseState(JSON.stringify({ deployment: { resources: [{ type: FLEET_TYPE, outputs }] } })),
    );
    expect(known).toMatchObject({ names: ["h1"], whyTooNew: `the stack ${ADVICE}` });
    expect(() => recordIn("a", newer.outputs)).toThrow(ADVICE);
  });
});

describe("a host", () => {
  const { plan } = loadInventory(inventoryOf(4), "hosts.yaml");
  const options = { config: readConfig(NO_SETTINGS), inventory: null, token: null };
  const goal = plan && makeGoals(plan, options).find((one) => one.activate.state === "present");
  if (goal?.prepare.state !== "present" || goal.activate.state !== "present")
    throw new Error("nobody is deployed");
  const clean = factsInOrder(goal.prepare, goal.activate);
  const workOn = (changes: Partial<Facts>) => {
    const probe = { class: "ready", facts: { ...clean, ...changes }, milliseconds: 1 } as const;
    const { prepare, activate } = makeTask(goal, probe, { limit: [], takeover: false }, "now");
    return [prepare.decision, activate.decision];
  };

  it.each([null, { version: "0.3.9", format: FORMAT }])(
    "with the record %j gets this version's, and its daemon is left alone",
    (writtenBy) => {
      expect(workOn({ writtenBy })).toMatchObject([
        { kind: "needed", drift: [{ what: "p2p-fleet version", want: VERSION }] },
        { kind: "in-order" },
      ]);
    },
  );

  it("with this version's record has nothing to change", () => {
    const decision = workOn({ writtenBy: THIS_VERSION });
    expect(decision.map(({ kind }) => kind)).toEqual(["in-order", "in-order"]);
  });

  it.each([FORMAT, FORMAT + 1])(
    "of a newer version with format %i is held, unless the run may take it back",
    (format) => {
      const stopped = { writtenBy: { ...NEWER, format }, service: null };
      const held = {
        cause: "held",
        why: expect.stringContaining("install p2p-fleet 9.1.0 or newer") as string,
      };
      expect(workOn(stopped)).toMatchObject([held, held]);
      jest.replaceProperty(process, "env", { ...process.env, P2P_ALLOW_DOWNGRADE: "true" });
      expect(workOn(stopped).map(({ kind }) => kind)).toEqual(["needed", "needed"]);
    },
  );
});
