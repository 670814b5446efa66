import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import * as http from "node:http";
import { join } from "node:path";
import { certificatesOf } from "../../../../components/features/paths/certificates";
import {
  briefKey,
  keyForBoth,
  startKey,
  type StartKeyOptions,
} from "../../../../components/features/rentals/startKey";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import {
  cleanUp,
  daemon,
  edge,
  type Edge,
  forwarder,
  type Forwarder,
  freeNumber,
  freePort,
  SECRET,
  temporaryFolder,
} from "../paths/forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

// A voter's forwarder behind the shared entry, and the program with which a container's start script sends its request.
const ASK = join(__dirname, "../../../../payload/start/ask.py");
const PYTHON = execFileSync("python3", ["-Ic", "import sys; print(sys.executable, end='')"], {
  encoding: "utf8",
});
const PLANTED = "planted-cluster-token";
const ACCESS = JSON.stringify({ client_id: "planted.access", client_secret: "planted-secret" });
const DAY = 86_400_000;

let voter: Forwarder;
let entry: Edge;
let file: string;
let secretFile: string;

const bundle = (more: object = {}) =>
  writeFileSync(
    file,
    JSON.stringify({
      generation: 2,
      program: "print(node, 'has', bundle['secrets']['files'][0]['content'])",
      secrets: { node: "x", files: [{ path: secretFile, digest: "hmac:1", owner: "root" }] },
      ...more,
    }),
  );

beforeAll(async () => {
  const { port } = await daemon();
  const nodes = { v: { number: freeNumber(), port: await freePort() } };
  const own = { servesEntry: true };
  voter = await forwarder({ name: "v", daemonPort: port, inbound: await freePort(), nodes, own });
  entry = await edge(voter.inbound);
  file = join(voter.folder, "start-vast.json");
  secretFile = join(temporaryFolder(), "token");
  writeFileSync(secretFile, PLANTED);
});
afterAll(cleanUp);
beforeEach(() => bundle());

/** Runs the program until it exits or reports why it was refused. */
function ask(
  key: string,
  { port, certificate } = entry,
): Promise<{ code: number | null; said: string }> {
  const words = ["-I", ASK, "vast-4711003", `https://localhost:${port}`, "1", certificate];
  // Excludes a tailscale that is installed on this machine.
  const child = spawn(PYTHON, words, { env: { PATH: "/nonexistent" } });
  return new Promise((resolve, reject) => {
    let said = "";
    child.on("error", reject);
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (data) => {
        said += String(data);
        if (/localhost:\d+: /.test(said)) child.kill();
      });
    child.on("close", (code) => resolve({ code, said }));
    child.stdin.end(key);
  });
}
const key = (changes: Partial<StartKeyOptions> = {}, now = Date.now()) =>
  startKey(
    { provider: "vast", generation: 2, secret: `${SECRET}\n`, access: ACCESS, ...changes },
    new Date(now),
  );

it("gives a container with a start key everything that a node needs, and hides it from the edge", async () => {
  const { code, said } = await ask(key());
  expect([code, said]).toEqual([
    0,
    expect.stringContaining(`vast-4711003 has ${PLANTED}\n`) as string,
  ]);
  const { headers } = entry.requests.at(-1) ?? { headers: {} };
  expect(headers).toMatchObject({
    "cf-access-client-id": "planted.access",
    "cf-access-client-secret": "planted-secret",
  });
  const [, secretOfKey = "?"] = key().split(":");
  expect(JSON.stringify(headers)).not.toContain(secretOfKey);
});

it.each<[string, () => string, string]>([
  ["of another fleet", () => key({ secret: "the secret of another fleet" }), "signature"],
  ["of an earlier generation", () => key({ generation: 1 }), "revoked"],
  ["that has lapsed", () => key({}, Date.now() - 91 * DAY), "lapsed"],
  ["for containers that are not to come by themselves", () => key({ provider: "runpod" }), "start"],
])("rejects a start key %s", async (_, make, fault) => {
  const { said } = await ask(make());
  expect(said).toContain("HTTP Error 401");
  const events = (await voter.events()).filter(({ what }) => what === "refused");
  expect(events.at(-1)?.reason).toContain(`${fault}: `);
});

it("accepts the key of user data until the end of the next day", async () => {
  const made = (daysAgo: number) => briefKey(key(), SECRET, new Date(Date.now() - daysAgo * DAY));
  expect((await ask(made(1))).said).toContain(`has ${PLANTED}\n`);
  expect((await ask(made(2))).said).toContain("HTTP Error 401");
});

it.each([ACCESS, null])("accepts a key that also has one for new scripts", async (access) => {
  const both = keyForBoth(key({ access }), key({ access, secret: "the join secret" }));
  expect((await ask(both)).said).toContain(`has ${PLANTED}\n`);
});

describe("another forwarder", () => {
  /** Its bundle prints the fleet's secret and that secret's certificates. */
  async function serving(secret: string, servesEntry: boolean): Promise<Edge> {
    const nodes = { n: { number: freeNumber(), port: await freePort() } };
    const ports = { daemonPort: (await daemon()).port, inbound: await freePort() };
    const { folder } = await forwarder({
      name: "n",
      ...ports,
      nodes,
      secret,
      own: { servesEntry },
    });
    const files = ["secret", "secret.pem"].map((name) => ({ path: join(folder, name) }));
    const program = "print('got', *(one['content'] for one in bundle['secrets']['files']), sep='')";
    const text = JSON.stringify({ generation: 2, program, secrets: { files } });
    writeFileSync(join(folder, "start-vast.json"), text);
    return edge(ports.inbound);
  }

  it("gives a start key no secret but its own during a rotation", async () => {
    const [first, second] = ["the first secret of the two", "the second secret of the two"];
    const rotating = await serving(`${first}\n${second}`, true);
    const refused = await ask(key({ secret: second }), rotating);
    expect(refused.said).toContain("HTTP Error 401");
    const { said } = await ask(key({ secret: first }), rotating);
    expect(said.split("\ngot")[1]).toBe(`${first}\n${await certificatesOf(first)}\n`);
  });

  it("serves no bundle unless it is a voter's", async () => {
    expect((await ask(key(), await serving(SECRET, false))).said).toContain("HTTP Error 401");
  });
});

it("does not run a script that was changed in transit", async () => {
  const changing = http.createServer(({ url, headers }, response) => {
    http.get({ host: "127.0.0.1", port: voter.inbound, path: url, headers }, (answer) => {
      const parts: Buffer[] = [];
      answer.on("data", (part: Buffer) => parts.push(part));
      answer.on("end", () => {
        const body = Buffer.concat(parts);
        body.writeUInt8(body.readUInt8(60) ^ 1, 60);
        response.end(body);
      });
    });
  });
  const port = await freePort();
  await once(changing.listen(port, "127.0.0.1"), "listening");
  try {
    const { said } = await ask(key(), await edge(port));
    expect(said).toMatch(/: the answer is not the fleet's\n/);
    expect(said).not.toContain(PLANTED);
  } finally {
    changing.closeAllConnections();
    changing.close();
  }
});

it("creates keys that stay the same for a while, and are valid for at least two months", () => {
  const at = (day: string) => key({}, Date.parse(day)).split(":")[0];
  expect([at("2026-12-19"), at("2026-12-20")]).toEqual(["vast-2-20270303", "vast-2-20270303"]);
});
