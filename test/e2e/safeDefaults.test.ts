/** A stack that has nothing but an inventory and its secret, under the plain Pulumi CLI. */

import { eventually } from "../eventually";
import { SERVICE } from "./hostCommands";
import { withSharedLab } from "./sharedLab";

const [LEADER, WORKER] = ["h1", "h6"];
const MODEL = "models/candidate_hex8_2p.pth";
const GAMES = "data/selfplay/first/games.db";
const WORK = `import sqlite3, zipfile
with zipfile.ZipFile("${MODEL}", "w") as model: model.writestr("model/data.pkl", "weights")
with sqlite3.connect("${GAMES}") as games: games.execute("create table games as select 1")`;

withSharedLab("the default settings", { hosts: [LEADER, WORKER], voters: [LEADER] }, (lab) => {
  const on = (host: string, command: string) => lab().on(host, `cd ${SERVICE}; ${command}`);

  beforeAll(async () => {
    for (const name of ["packageIndex", "probeParallel", "firewall", "rollout"])
      lab().configure(`p2p:${name}`, undefined);
    // The copier leaves a file alone that has just been written.
    const age = `touch -d '-5 min' ${MODEL} ${GAMES}`;
    await on(WORKER, `mkdir -p models $(dirname ${GAMES}); python3 -c '${WORK}'; ${age}`);
  });

  it("converge a fleet in one up", async () => {
    const { code, stdout } = await lab().pulumi("up", "--yes");
    expect([code, stdout]).toEqual([0, expect.stringContaining("Fleet: green")]);
    expect(await lab().leadership([LEADER, WORKER])).toEqual({ leaders: [LEADER], granted: true });
  });

  it("let a worker reach the leader, but start no job there", async () => {
    const status = (request: string) =>
      on(
        WORKER,
        `. /etc/ringrift/node.conf; curl -s -m 20 -o /dev/null -w '%{http_code}' ${request}; true`,
      );
    const job = `--json '{"job_type": "selfplay", "board_type": "square8", "num_players": 2}'`;
    expect(await status("$COORDINATOR_URL/health")).toBe("200");
    expect(await status(`${job} $COORDINATOR_URL/start_job`)).toBe("403");
    const { address } = lab().lab.machine(LEADER);
    expect(await status(`--connect-timeout 3 ${job} ${address}:8770/start_job`)).toBe("000");
  });

  it.each([
    ["model", MODEL, "data/candidates"],
    ["games", GAMES, "data/games/synced"],
  ])("bring a worker's %s to the leader", async (_, file, folder) => {
    const arrived = await eventually(() => on(LEADER, `cksum < ${folder}/${WORKER}/${file}`), 1000);
    expect(arrived).toBe(await on(WORKER, `cksum < ${file}`));
  });
});
