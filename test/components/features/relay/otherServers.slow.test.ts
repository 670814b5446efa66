import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../eventually";
import { fromCondaForge } from "../../../payload/otherPrograms";
import { itUnless } from "../../../skip";
import { atTheEnd, cleanUp, freePort, link, raw } from "../paths/forwarders";
import { ownServer } from "./brokerServers";
import { type Member, relayed, type RelayedOptions } from "./relayed";

// Servers that differ from those that the stack runs.

jest.setTimeout(300_000);
afterEach(cleanUp);

const BODY = randomBytes(3 << 20);
const sha256 = (data: Buffer) => createHash("sha256").update(data).digest("hex");

async function twoNodes(kind: string, urlOf: (node: string) => string) {
  const handle: RelayedOptions["handle"] = (request, response) => {
    if (request.url !== "/echo") return false;
    request.pipe(response);
    return true;
  };
  const brokers = { mq: { kind, loginOf: (node: string) => ({ url: urlOf(node) }) } };
  return (await relayed({ brokers, handle })) as Record<"a" | "b", Member>;
}

function carries(a: Member): Promise<true> {
  return eventually(async () => {
    const { status, body } = await a.ask("b", { path: "/echo", method: "POST", body: BODY });
    if (status !== 200) throw new Error(body);
    return sha256(Buffer.from(body, "latin1")) === sha256(BODY) || undefined;
  });
}

it("works over a Redis cluster, between nodes at different members, and after it has lost messages", async () => {
  const member = async () => {
    const bus = await freePort();
    // Other members reach its bus over this link, which the test can cut.
    const wire = await link(bus);
    const settings = [
      "cluster-enabled yes",
      `cluster-port ${bus}`,
      `cluster-announce-bus-port ${wire.port}`,
    ];
    return { ...(await ownServer("redis", undefined, { settings })), wire };
  };
  const [first, second] = [await member(), await member()];
  const meet = `CLUSTER MEET 127.0.0.1 ${second.port} ${second.wire.port}`;
  const commands = `AUTH ${new URL(first.url).password}\r\n${meet}\r\nQUIT\r\n`;
  expect(await raw("127.0.0.1", first.port, commands)).toBe("+OK\r\n".repeat(3));
  const { a } = await twoNodes("redis", (node) => (node === "a" ? first : second).url);
  await carries(a);

  await second.wire.set("swallow");
  expect((await a.ask("b")).status).toBe(502);
  await second.wire.set("open");
  await carries(a);
});

it("names a memory alarm of RabbitMQ", async () => {
  const settings = ["vm_memory_high_watermark.absolute = 1MB"];
  const { url } = await ownServer("rabbitmq", undefined, { settings });
  const { a } = await twoNodes("rabbitmq", () => url);
  await eventually(async () => {
    expect((await a.ask("b")).body).toContain("takes no messages: low on memory");
    return true;
  });
});

// The newest at hand. RabbitMQ 4.3 denies this deprecated feature by default.
const RABBITMQ = "4.2.5";
const DENIED = "deprecated_features.permit.transient_nonexcl_queues = false";
const prefix = fromCondaForge("rabbitmq-server", RABBITMQ);

itUnless(!prefix && `no micromamba for RabbitMQ ${RABBITMQ}`)(
  "works over a RabbitMQ that denies transient queues and has a smaller frame_max",
  async () => {
    const bin = join(prefix ?? "", "bin");
    const mapper = { ERL_EPMD_PORT: String(await freePort()), ERL_EPMD_ADDRESS: "127.0.0.1" };
    // Otherwise the server starts one that outlives it.
    const epmd = spawn(join(bin, "epmd"), { env: mapper, stdio: "ignore" });
    atTheEnd(() => void epmd.kill());
    const { url } = await ownServer("rabbitmq", undefined, {
      settings: [DENIED, "frame_max = 8192", "distribution.listener.interface = 127.0.0.1"],
      launch: (folder) => {
        writeFileSync(join(folder, "plugins"), "[].");
        const environment = {
          ...mapper,
          PATH: `${bin}:${process.env["PATH"]}`,
          RABBITMQ_NODENAME: "test@localhost",
          RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, "plugins"),
          RABBITMQ_MNESIA_BASE: folder,
          RABBITMQ_LOG_BASE: folder,
        };
        return { argv: [join(bin, "rabbitmq-server")], environment };
      },
    });
    const { a, b } = await twoNodes("rabbitmq", () => url);
    await carries(a);
    // The new process replaces the mailbox of the old one.
    await b.forwarder.kill("SIGKILL");
    await b.forwarder.start();
    await carries(a);
  },
);
