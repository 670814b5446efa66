/** The stand-ins rent from mocks with whatever they find, and a run leaves them nothing to find. */

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as http from "node:http";
import { type AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { RINGRIFT_SERVICES } from "../../../components/ringrift/loop";
import { eventually } from "../../eventually";
import { deployLeader } from "./deployedLeader";
import { checkout, cleanUp, prepareStandIns, temporaryFolder } from "./standIn";

prepareStandIns();

const COMMANDS = ["vastai", "hcloud", "vultr-cli", "aws"];
const BACKUP = "aws s3 cp";
const LAUNCH = "POST /api/v1/instance-operations/launch";
const EVERY_COMMAND = [
  "aws ec2 terminate-instances",
  BACKUP,
  "hcloud server create",
  "vastai create instance",
  "vastai search offers",
  "vultr-cli instance create",
];

/** The requests that came with one of the team's keys. Like the real APIs, the mock refuses all others. */
let accepted: string[];
let api: http.Server;

beforeEach(async () => {
  accepted = [];
  api = http.createServer((request, response) => {
    const key = /^Bearer (team-.*)/.exec(request.headers.authorization ?? "")?.[1];
    if (key) accepted.push(`${request.method} ${request.url} ${key}`);
    request.resume().on("end", () => response.writeHead(key ? 200 : 401).end("{}"));
  });
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));
});
afterEach(async () => {
  await cleanUp();
  await new Promise((resolve) => api.close(resolve));
});

function write(file: string, text: string): void {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(file, text, { mode: 0o755 });
}

/** A leader that has every provider's command, and keys in its home folder and in `.env.local`. */
async function leaderWithMeans(settings: Record<string, unknown>, env = {}) {
  const [dir, home, system] = [checkout(), temporaryFolder(), temporaryFolder()];
  const log = join(home, "calls");
  write(log, "");
  const mock = `#!/bin/sh
[ "$1" = --version ] || echo "\${0##*/} $1 $2" >> ${log}
echo '[{"id": 1}]'
`;
  for (const folder of [system, join(home, ".local/bin")])
    for (const name of COMMANDS) write(join(folder, name), mock);
  write(join(home, ".lambda_cloud/config.yaml"), "api_key: team-home\n");
  write(join(home, ".runpod/config.toml"), '[default]\napikey = "team-home"\n');
  write(join(dir, ".env.local"), "LAMBDA_API_KEY=team-file\n");
  const leader = await deployLeader({
    settings,
    dir,
    // This machine's own commands are out of reach.
    systemPath: system,
    env: {
      HOME: home,
      RINGRIFT_STANDIN_PROVIDER_URL: `http://127.0.0.1:${(api.address() as AddressInfo).port}`,
      RINGRIFT_STANDIN_RENT_SECONDS: "0.2",
      ...env,
    },
  });
  const commands = () => fs.readFileSync(log, "utf8").split("\n").filter(Boolean);
  return {
    ...leader,
    dir,
    system,
    /** The different calls that have reached a mock. */
    seen: () => [...new Set([...commands(), ...accepted])].sort(),
    async runDaemon() {
      const daemon = await leader.startDaemon();
      // The second attempt begins after the first has ended.
      await eventually(() => /(Scaling up.*){2}/s.test(daemon.stdout()) || undefined);
    },
    async runLoop() {
      const loop = await leader.startLoop();
      await eventually(() => loop.stdout().includes("tried every provider") || undefined);
    },
  };
}

const WITH_ACCESS = { ringrift: true, providerAccess: true };

it.each([
  ["p2p:ringrift", { ringrift: true }],
  ["a written entry for the loop", { services: RINGRIFT_SERVICES }],
])("with %s, only the backup reaches a provider", async (_, settings) => {
  const leader = await leaderWithMeans(settings);
  await Promise.all([leader.runDaemon(), leader.runLoop()]);
  expect(leader.seen()).toEqual([BACKUP]);
});

it("with p2p:providerAccess, the daemon and the loop rent", async () => {
  const leader = await leaderWithMeans(WITH_ACCESS);
  await leader.runDaemon();
  expect(leader.seen()).toEqual([`${LAUNCH} team-file`]);
  await leader.runLoop();
  expect(leader.seen()).toEqual([
    "GET /api/v1/instance-types team-file",
    `${LAUNCH} team-file`,
    "POST /graphql team-home",
    ...EVERY_COMMAND,
  ]);
});

it("empty keys stop only the daemon, and a vastai that fails stops nobody", async () => {
  const leader = await leaderWithMeans(WITH_ACCESS, { LAMBDA_API_KEY: "", RUNPOD_API_KEY: "" });
  write(join(leader.system, "vastai"), "#!/bin/sh\nexit 1\n");
  await leader.runDaemon();
  expect(leader.seen()).toEqual([]);
  await leader.runLoop();
  expect(leader.seen()).toEqual(
    expect.arrayContaining([
      `${LAUNCH} team-home`,
      "POST /graphql team-home",
      "vastai create instance",
    ]),
  );
});

it("the loop calls no provider without the knob for a mock", async () => {
  const env = { RINGRIFT_STANDIN_PROVIDER_URL: "", RINGRIFT_STANDIN_RENT_SECONDS: "0" };
  const leader = await leaderWithMeans(WITH_ACCESS, env);
  // An export takes a second, in which the loop would otherwise have tried many times.
  execFileSync("python3", ["scripts/play_game.py", "data/selfplay/square8_2p", "0"], {
    cwd: leader.dir,
  });
  const [daemon, loop] = await Promise.all([leader.startDaemon(), leader.startLoop()]);
  await eventually(() => daemon.stdout().includes("queued training") || undefined);
  expect(leader.seen()).toEqual([]);
  expect(daemon.stdout() + loop.stdout()).not.toContain("[Renting]");
});

it("the loop refuses a mock that is not named by a loopback address", async () => {
  const url = `http://localhost:${(api.address() as AddressInfo).port}`;
  const leader = await leaderWithMeans(WITH_ACCESS, { RINGRIFT_STANDIN_PROVIDER_URL: url });
  const loop = await leader.startLoop();
  expect((await loop.ended).code).toBe(1);
  expect(loop.stderr()).toContain("PROVIDER_URL must be like http://127.0.0.1:PORT");
  expect(leader.seen()).toEqual([]);
});
