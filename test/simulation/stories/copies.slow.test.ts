/** Plays the story of components/features/copies/README.md, with real forwarders, rsync and copiers on loopback. */

import * as fs from "node:fs";
import { startNodes } from "../../components/features/copies/nodes";
import {
  add,
  configure,
  confirms,
  ELO,
  json,
  MODEL,
  report,
  rows,
  start,
} from "../../components/features/copies/standbyNodes";
import { cleanUp } from "../../components/features/paths/forwarders";
import { eventually } from "../../eventually";

jest.setTimeout(300_000);
afterEach(cleanUp);

const OTHER_MODEL = "models/canonical_square8_2p.pth";

it("hub-2 outlives the data of hub-1", async () => {
  const nodes = await startNodes("hub-1", "hub-2", "gpu-1");
  const { "hub-1": leader, "hub-2": standby, "gpu-1": worker } = nodes.all;
  const refuses = (reason: string) =>
    eventually(async () => {
      expect(json(standby.path("data/standby/copy.json"))["error"]).toContain(reason);
      return true;
    });

  // 1. The worker and the standby pull from the leader.
  add(leader, 10);
  for (const path of [MODEL, OTHER_MODEL]) leader.write(path, `promoted ${path}`);
  add(standby, 3);
  worker.follow({ from: "leader", to: "workers", files: ["models/canonical_*.pth"] });
  for (const node of [leader, standby]) configure(node, [], { host: "hub-2" });
  for (const node of [worker, standby]) node.start();
  for (const path of [MODEL, OTHER_MODEL]) await worker.gets(path, `promoted ${path}`);
  await confirms(standby);
  expect([rows(standby, `data/standby/latest/${ELO}`), rows(standby)]).toEqual([10, 3]);

  // 2. A deletion destroys no copy.
  fs.rmSync(leader.path(OTHER_MODEL));
  await confirms(standby);
  await worker.rounds();
  expect(worker.files()).toContain(OTHER_MODEL);
  const deleted = standby.files().filter((path) => path.startsWith("data/standby/deleted/"));
  expect(deleted).toEqual([expect.stringContaining(OTHER_MODEL)]);

  // 3. Ratings that vanish are a loss, and the leader's new files go nowhere.
  for (const suffix of ["", "-wal", "-shm"]) fs.rmSync(leader.path(ELO + suffix), { force: true });
  await refuses(`${ELO} has 0 rows at the leader, and 10 in the copy`);
  expect((await worker.problem("leader")).error).toContain("it has lost its data");
  leader.write(MODEL, "untrained");
  await eventually(async () => standby.fact()?.rules[0]?.behindFiles === 1 || undefined);

  // 4. Fewer than half of the ratings do not end the loss.
  add(leader, 4);
  await refuses(`${ELO} has 4 rows at the leader, and 10 in the copy`);
  expect(fs.readFileSync(worker.path(MODEL), "utf8")).toBe(`promoted ${MODEL}`);

  // 5. The standby restores its copy before its daemon starts.
  await leader.forwarder.kill("SIGKILL");
  configure(standby, ["hub-1"], { host: "hub-2" });
  nodes.assign("hub-2", 2, ["hub-2", "gpu-1"]);
  expect(await start(standby)).toMatchObject({ code: 0, stdout: "10\n" });
  expect(fs.readFileSync(standby.path(MODEL), "utf8")).toBe(`promoted ${MODEL}`);
  expect(standby.files()).not.toContain(OTHER_MODEL);
  expect(rows(standby, `${String(report(standby)["replaced"])}/${ELO}`)).toBe(3);

  // 6. It restores once for a term.
  add(standby, 1);
  expect(await start(standby)).toMatchObject({ code: 0, stdout: "11\n" });
});
