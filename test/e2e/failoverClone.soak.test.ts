/** A leader that has lost the voters still reaches two workers, one of which was made from another fleet's disk. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { FailoverLab } from "./failoverLab";

const MINUTES = 60_000;
const [CLONE, WORKER] = ["h6", "c2"];
const CONTROLLER = "10.77.0.1";
const STATE = "/opt/ringrift-p2p/paths/state";

onLab("a failover beside a cloned worker", () => {
  jest.setTimeout(20 * MINUTES);
  const folder = mkdtempSync(join(tmpdir(), "failover-"));
  let lab: FailoverLab;

  const ask = async <Answer>(host: string, path: string, ...options: string[]) =>
    JSON.parse(await lab.inside(host, `curl -sf 127.0.0.1:8770${path} "$@"`, ...options)) as Answer;
  const record = async (host: string): Promise<unknown> =>
    JSON.parse(await lab.inside(host, `cat ${STATE}/leader.json`));

  beforeAll(async () => {
    lab = await FailoverLab.up(folder, [WORKER, CLONE]);
    const other = { node: "test-hub", term: 7 };
    const cloned = JSON.stringify({ leader: other, confirmed: true, deployed: other });
    await lab.inside(CLONE, `mkdir -p ${STATE} && echo "$1" > ${STATE}/leader.json`, cloned);
    await lab.fleet.mustUp();
    await lab.rate("h1", "first");
  });
  afterAll(async () => {
    await (lab as FailoverLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("ends with the new leader handing out work to both workers", async () => {
    expect(await record(CLONE)).toMatchObject({ leader: { node: "h1", term: 8 } });
    const voters = ["h2", "h5"].map((name) => lab.fleet.lab.machine(name).address);
    for (const address of [...voters, CONTROLLER])
      await lab.inside("h1", `ip route replace blackhole ${address}`);

    const timer = async () => (await lab.pass())?.movedLeader ?? null;
    expect(await until(timer, 5 * MINUTES, 10_000)).toEqual({ from: "h1", to: "h2" });

    const workers = [WORKER, CLONE];
    for (const target_node of workers) {
      const config = { board_type: "square8", num_players: 2, num_games: 1, target_node };
      await ask("h2", "/work/add", "-d", JSON.stringify({ work_type: "selfplay", config }));
    }
    const served = async () => {
      const { history } = await ask<{ history: { claimed_by: string }[] }>(
        "h2",
        "/work/history?status=completed&limit=1000",
      );
      return workers.filter((name) => history.some(({ claimed_by }) => claimed_by === name));
    };
    await until(async () => (await served()).length === workers.length, 6 * MINUTES, 2000);
    expect(await served()).toEqual(workers);
    expect(await record(CLONE)).toMatchObject({ leader: { node: "h2", term: 9 }, confirmed: true });
    // The old leader is still cut off from the voters, so only the workers can have told it.
    expect(await record("h1")).toMatchObject({
      leader: { node: "h2" },
      beforeHearsay: { node: "h1" },
    });
  });
});
