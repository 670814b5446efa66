import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { certificateOf, passwordAt } from "../../../../components/features/relay/logins";
import { run } from "../../../../lab/fleet/run";
import { eventually } from "../../../eventually";
import { cleanUp, temporaryFolder } from "../paths/forwarders";
import { wheelsOf } from "../paths/wheels";
import { type Kind } from "./brokerServers";
import { isAt, type Member, PATIENT, relayed } from "./relayed";
import { SECRET, stackBroker, stackServer, type StackServer } from "./stackServers";

// Two nodes whose only relays are two real brokers, configured as the stack does it, without a connection between them.

jest.setTimeout(300_000);
const NODES = ["a", "b"];
const RELAYS = ["r1", "r2"];
/** Error messages of NATS, Redis and RabbitMQ. */
const REFUSED = /violation|NOPERM|WRONGPASS|ACCESS_REFUSED/;

describe.each<Kind>(["nats", "redis", "rabbitmq"])("%s servers of the stack", (kind) => {
  const servers: StackServer[] = [];
  let members: Record<string, Member>;
  const member = (name: string) => members[name] as Member;
  const allAt = async () => {
    for (const name of NODES) for (const relay of RELAYS) await isAt(member(name), relay);
  };
  const ask = (path: string) => member("a").ask("b", { path, method: "POST", body: "x" });
  const answers = () =>
    eventually(async () => ((await ask("/heartbeat")).status === 200 ? true : undefined));

  beforeAll(async () => {
    servers.push(...(await Promise.all(RELAYS.map((relay) => stackServer(kind, relay, NODES)))));
    const brokers = servers.map((server, index) => {
      const relay = RELAYS[index] ?? "";
      return [relay, stackBroker(kind, server)];
    });
    members = await relayed({
      nodes: NODES,
      brokers: Object.fromEntries(brokers),
      own: { ...PATIENT, silenceSeconds: 6 },
      handle: (request, response) => {
        if (request.url !== "/digest") return false;
        const hash = createHash("sha256");
        request.on("data", (part: Buffer) => hash.update(part));
        request.on("end", () => response.end(hash.digest("hex")));
        return true;
      },
    });
    await allAt();
  });
  afterAll(cleanUp);

  it("carry 100 MB intact", async () => {
    await answers();
    const body = randomBytes(100_000_000);
    const answer = await member("a").ask("b", { path: "/digest", method: "POST", body });
    expect(answer.body).toBe(createHash("sha256").update(body).digest("hex"));
  });

  it("take over from each other, and are used again once they are back", async () => {
    await servers[0]?.kill();
    const told = await Promise.all([...Array(20)].map(() => ask("/heartbeat")));
    expect(told.map(({ status }) => status)).toEqual(told.map(() => 200));
    await servers[0]?.start();
    for (const name of NODES) await isAt(member(name), "r1");
    await servers[1]?.kill();
    await answers();
    await servers[1]?.start();
  });

  it("reach a killed node again, and repeat what was sent to its old process", async () => {
    await allAt();
    await answers();
    await member("b").forwarder.kill("SIGKILL");
    await member("b").forwarder.start();
    await allAt();
    expect((await ask("/anything")).status).toBe(200);
  });

  /** The result when a node tries an operation at the first relay, with its password for the given relay. */
  const attemptAs = async (node: string, relay: string, ...words: string[]): Promise<string> => {
    const certificate = join(temporaryFolder(), "certificate.pem");
    writeFileSync(certificate, (await certificateOf(SECRET, "r1")).certificate);
    const script = join(__dirname, "../../../payload/forwarder/say.py");
    const login = [node, passwordAt(SECRET, relay, node)];
    const place = [kind, String(servers[0]?.port), certificate];
    const env = { ...process.env, PYTHONPATH: (await wheelsOf([kind])).join(":") };
    const { stdout, stderr } = await run(["python3", script, ...place, ...login, ...words], {
      env,
    });
    return stdout.trim() || stderr;
  };
  const attempt = (relay: string, ...words: string[]) => attemptAs("b", relay, ...words);

  it("let a node read only its own mailbox", async () => {
    expect(await attempt("r1", "read", "b")).toBe("allowed");
    expect(await attempt("r1", "read", "a")).toMatch(REFUSED);
    expect(await attempt("r2", "read", "b")).toMatch(REFUSED);
  });

  it("let a node write only in its own name", async () => {
    expect(await attempt("r1", "read", "*")).toMatch(REFUSED);
    expect(await attempt("r1", "write", "a", "b")).toBe("allowed");
    expect(await attempt("r1", "write", "b", "a")).toMatch(REFUSED);
  });

  it("accept a node that joins, and reject one that has left, without a restart", async () => {
    await allAt();
    const losses = async () =>
      (await member("a").forwarder.events()).filter(({ reason }) => reason.startsWith("lost"));
    const isRefused = async () => REFUSED.test(await attemptAs("c", "r1", "read", "c"));
    const before = await losses();
    expect(await isRefused()).toBe(true);
    servers[0]?.admit([...NODES, "c"]);
    await eventually(async () => ((await isRefused()) ? undefined : true));
    servers[0]?.admit(NODES);
    await eventually(async () => ((await isRefused()) ? true : undefined));
    expect(await losses()).toEqual(before);
  });
});
