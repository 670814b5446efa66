import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LIBRARIES } from "../../../../components/features/relay/libraries";
import { eventually } from "../../../eventually";
import { findPython38 } from "../../../payload/python38";
import { itUnless } from "../../../skip";
import { ask, cleanUp, temporaryFolder } from "../paths/forwarders";
import { wheelsOf } from "../paths/wheels";
import { ownServer } from "./brokerServers";
import { isAt, type Member, relayed } from "./relayed";

jest.setTimeout(240_000);
afterEach(cleanUp);

it("pins the wheels that the package index has", async () => {
  const sums = (await wheelsOf(Object.keys(LIBRARIES))).map((path) =>
    createHash("sha256").update(readFileSync(path)).digest("hex"),
  );
  expect(sums).toEqual(Object.values(LIBRARIES).flatMap((all) => all.map(({ sha256 }) => sha256)));
});

for (const [name, python] of [
  ["this Python", "python3"],
  ["Python 3.8", findPython38()],
] as const)
  itUnless(!python && `needs ${name}`)(`reads within bounds on ${name}`, async () => {
    const env = { ...process.env, WHEELS: (await wheelsOf(Object.keys(LIBRARIES))).join(":") };
    const checks = join(__dirname, "../../../payload/forwarder/library_checks.py");
    const done = spawnSync(python ?? "", ["-B", checks], { env, encoding: "utf8" });
    expect(done.stderr).toMatch(/\nOK\n$/);
  });

it("keeps the other paths while a library is missing, says why, and uses it once it is there", async () => {
  const { url } = await ownServer("nats");
  const wheel = join(temporaryFolder(), "nats-py.whl");
  const { a, b } = (await relayed({
    relays: ["r1"],
    brokers: { mq: { kind: "nats", loginOf: () => ({ url }) } },
    forwarders: { b: { libraries: [wheel] } },
  })) as Record<"a" | "b", Member>;
  await eventually(async () => (await a.ask("b")).status === 200 || undefined);
  await isAt(b, "r1");
  const summary = await ask("127.0.0.1", b.forwarder.admin, { path: "/summary" });
  expect(JSON.parse(summary.body).relays).toEqual({
    r1: null,
    mq: expect.stringContaining(`the Python library nats cannot be loaded (${wheel} is missing)`),
  });
  copyFileSync((await wheelsOf(["nats"]))[0] ?? "", wheel);
  await isAt(b, "mq");
});
