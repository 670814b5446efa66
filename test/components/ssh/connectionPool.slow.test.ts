import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "ssh2";
import { probeFleet } from "../../../components/host/probe/probe";
import { withConnectionPool } from "../../../components/ssh/connectionPool";
import { type RunArgs, runOnHost } from "../../../components/ssh/runOnHost";
import { type Connection } from "../../../hosts/plan/types";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../skip";
import { FACTS, REQUEST } from "../host/probe/facts";
import {
  answer,
  connectionTo,
  makeKeys,
  pinOf,
  type ServerOptions,
  startRaw,
  startServer,
} from "./sshServer";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

const directory = mkdtempSync(join(tmpdir(), "logins-"));
const keyPath = join(directory, "id_operator");
const [operator, hostKeys] = [makeKeys(), makeKeys()];
const closers: (() => Promise<void>)[] = [];

beforeAll(() => writeFileSync(keyPath, operator.private, { mode: 0o600 }));
afterEach(() => Promise.all(closers.splice(0).map((close) => close())));
afterAll(() => rmSync(directory, { recursive: true }));

/** An sshd behind a relay that counts its connections. */
async function host(address: string, options: Partial<ServerOptions> = {}) {
  const run = answer(JSON.stringify(FACTS));
  const server = await startServer({ address, hostKeys: [hostKeys], operator, run, ...options });
  const sockets: Socket[] = [];
  const front = await startRaw(address, (socket) => {
    const upstream = connect(server.port, address).on("error", () => undefined);
    socket.pipe(upstream).pipe(socket);
    socket.once("close", () => upstream.destroy());
    sockets.push(socket);
  });
  closers.push(front.close, server.close);
  const connection = connectionTo(address, front.port, pinOf(hostKeys), keyPath);
  return { server, front, sockets, connection };
}

async function run(connection: Connection, more: Partial<RunArgs> = {}): Promise<boolean> {
  return (await runOnHost(connection, { command: "true", stdin: "", ...more })).ok;
}

async function until(isTrue: () => boolean): Promise<void> {
  for (let tries = 0; tries < 3_000 && !isTrue(); tries += 1) await sleep(10);
  expect(isTrue()).toBe(true);
}

describe("withConnectionPool", () => {
  it("runs a probe and later commands over one connection, and closes it at the end", async () => {
    const { front, connection } = await host("127.4.5.1");
    await withConnectionPool(async () => {
      await probeFleet([{ name: "h1", connection, request: REQUEST }]);
      for (let count = 0; count < 6; count += 1) expect(await run(connection)).toBe(true);
    });
    expect(front.accepted()).toBe(1);
    await until(() => front.open() === 0);
  });

  it("makes a new connection where one is asked for", async () => {
    const { front, connection } = await host("127.4.5.2");
    await withConnectionPool(async () => {
      await run(connection);
      await run(connection, { isNew: true });
      expect(front.accepted()).toBe(2);
    });
  });

  it("lets a command wait for a short one, but not for a long one", async () => {
    let endLong = (): void => undefined;
    const { server, front, connection } = await host("127.4.5.8", {
      run(channel, command) {
        if (command === "long") endLong = () => answer("")(channel);
        else answer("")(channel);
      },
    });
    await withConnectionPool(async () => {
      await run(connection);
      expect(await Promise.all([run(connection), run(connection)])).toEqual([true, true]);
      expect(front.accepted()).toBe(1);
      const long = run(connection, { command: "long", deadline: 60_000 });
      await until(() => server.commands.includes("long"));
      expect(await run(connection)).toBe(true);
      expect(front.accepted()).toBe(2);
      endLong();
      expect(await long).toBe(true);
    });
  }, 30_000);

  it("checks a login before a command, unless it has just answered for the second time", async () => {
    const { connection } = await host("127.4.5.9");
    const check = jest.spyOn(Client.prototype, "unforwardIn");
    await withConnectionPool(async () => {
      for (let count = 0; count < 4; count += 1) await run(connection);
      expect(check).toHaveBeenCalledTimes(1);
      await sleep(300);
      await run(connection);
      expect(check).toHaveBeenCalledTimes(2);
    }).finally(() => check.mockRestore());
  });

  const BREAKS = [
    ["was closed", (socket?: Socket) => socket?.destroy()],
    ["has gone silent", (socket?: Socket) => socket?.unpipe()],
  ] as const;

  it.each(BREAKS)(
    "replaces a connection that %s, and runs the command once",
    async (_what, breakIt) => {
      const { server, front, sockets, connection } = await host("127.4.5.3");
      await withConnectionPool(async () => {
        await run(connection);
        breakIt(sockets[0]);
        expect(await run(connection)).toBe(true);
      });
      expect([front.accepted(), server.commands.length]).toEqual([2, 2]);
    },
    30_000,
  );

  it.each(BREAKS)(
    "replaces a connection that %s before a probe",
    async (_what, breakIt) => {
      const { front, sockets, connection } = await host("127.4.5.6");
      await withConnectionPool(async () => {
        await run(connection);
        breakIt(sockets[0]);
        const found = await probeFleet([{ name: "h1", connection, request: REQUEST }]);
        expect(found.get("h1")?.class).toBe("ready");
      });
      expect(front.accepted()).toBe(2);
    },
    30_000,
  );

  it("begins a probe before the kept connection has answered, but no other command", async () => {
    const { sockets, connection } = await host("127.4.5.7");
    /** Counts the SSH packets that the controller sends while the host gets none of them. */
    const packetsAhead = async (work: () => Promise<unknown>): Promise<number> => {
      const socket = sockets[0] as Socket;
      socket.pause();
      const done = work();
      await until(() => socket.readableLength > 0);
      await sleep(200);
      const sent = socket.read() as Buffer;
      socket.unshift(sent);
      socket.resume();
      await done;
      // With AES-GCM, a packet has its length in plain text, and ends with a tag of 16 bytes.
      let count = 0;
      for (let at = 0; at < sent.length; at += 4 + sent.readUInt32BE(at) + 16) count += 1;
      return count;
    };
    await withConnectionPool(async () => {
      await run(connection);
      const probe = () => probeFleet([{ name: "h1", connection, request: REQUEST }]);
      await sleep(200);
      expect(await packetsAhead(probe)).toBe(2);
      await sleep(300);
      expect(await packetsAhead(() => run(connection))).toBe(1);
    });
  });

  it("dials again if the server allows one command for each connection", async () => {
    const { server, front, connection } = await host("127.4.5.4", {
      refuse: (): boolean => server.commands.length >= front.accepted(),
    });
    await withConnectionPool(async () => {
      expect([await run(connection), await run(connection)]).toEqual([true, true]);
    });
    expect(front.accepted()).toBe(2);
  }, 30_000);

  it("does not use a login for another pinned key", async () => {
    const { connection } = await host("127.4.5.5");
    await withConnectionPool(async () => {
      await run(connection);
      expect(await run({ ...connection, hostKey: pinOf(makeKeys()) })).toBe(false);
    });
  });
});

describe("a jump host", () => {
  it("gets one connection for all hosts behind it", async () => {
    const bastion = await host("127.4.6.1", { forwards: true });
    const jump = { ...bastion.connection, name: "bastion" };
    const behind = await Promise.all([2, 3, 4, 5, 6, 7, 8].map((n) => host(`127.4.6.${n}`)));
    const targets = behind.map(({ connection }, index) => ({
      name: `h${index}`,
      connection: { ...connection, jump },
      request: REQUEST,
    }));
    await withConnectionPool(async () => {
      const results = await probeFleet(targets);
      expect([...results.values()].map((result) => result.class)).toEqual(Array(7).fill("ready"));
      for (const { connection } of targets)
        expect(await run(connection, { isNew: true })).toBe(true);
    });
    expect(bastion.front.accepted()).toBe(1);
    await until(() => bastion.front.open() === 0);
  }, 30_000);
});
