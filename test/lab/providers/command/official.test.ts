import { existsSync } from "node:fs";
import { lowerOutputs, secret, UNKNOWN, type ValueMap } from "../../../../lab/engine/wire";
import { ProviderUnderTest } from "../client";
import { FakeEngine } from "../fakeEngine";
import { connectionTo, local, ours, remote } from "./executable";
import { newKey, SshServer } from "./sshServer";

/**
 * The official plugin cannot be downloaded everywhere. If OFFICIAL_COMMAND_PLUGIN names one, the results of both plugins
 * are compared; otherwise the log says that the comparison was skipped.
 */
const official = process.env["OFFICIAL_COMMAND_PLUGIN"] ?? "";
const isThere = existsSync(official);

describe(
  isThere ? `compared with ${official}` : "not compared: OFFICIAL_COMMAND_PLUGIN is not set",
  () => {
    it(isThere ? "is asked for" : "needs the path of the official plugin", () => {
      expect(isThere).toBe(official !== "");
    });
  },
);

const password = "pass-word-1";
const connection = connectionTo(1, { password });
const loopback = { host: "127.0.0.1", user: "root", dialErrorLimit: 0, perDialTimeout: 15 };
const STRANGER = newKey().public;
const old = { connection, create: "echo a", triggers: [1], environment: { A: "1", "b.c": "2" } };

/** Each case is one call; ids are random, everything else in the result must be equal. */
const cases: Record<string, (plugin: ProviderUnderTest, port: number) => Promise<unknown>> = {
  "check fills in defaults": (p) =>
    p.check(remote, { connection: { host: "h", proxy: { host: "p" } } }),
  "check marks keys inside the connection": (p) =>
    p.check(remote, { connection: secret({ host: "h", privateKey: "k", password: "p" }) }),
  "check keeps unknowns and marks": (p) =>
    p.check(remote, { connection: UNKNOWN, create: secret("x"), environment: { A: secret("b") } }),
  "check drops nulls": (p) =>
    p.check(remote, { connection: { host: "h", user: null }, update: null }),
  "diff of nothing": (p) => p.diff(remote, "i", { ...old, stdout: "" }, old, old),
  "diff of everything": (p) =>
    p.diff(remote, "i", { ...old, stdout: "" }, old, {
      connection: connectionTo(2, { password }),
      create: secret("echo a"),
      stdin: "s",
      triggers: [1],
      environment: { A: "2" },
    }),
  "diff of new triggers": (p) =>
    p.diff(remote, "i", { connection }, { connection }, { connection, triggers: [1] }),
  "update in a preview": (p) =>
    p.update(remote, "i", { ...old, stdout: "o", stderr: "e" }, old, { ...old, create: "b" }, true),
  "update of nothing in a preview": (p) =>
    p.update(remote, "i", { ...old, stdout: "o", stderr: "e" }, old, old, true),
  "create over SSH": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password }),
      create: "cat; echo; printf 'x\\n\\n' >&2",
      stdin: "in",
      triggers: [secret("t")],
    }),
  "create through a proxy": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, {
        password,
        proxy: { ...loopback, port, password },
      }),
      create: "echo in",
    }),
  "a command that fails": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password }),
      create: 'echo "é\t"; exit 3',
    }),
  "a command that is killed": (p, port) =>
    p.create(remote, { connection: connectionTo(port, { password }), create: "kill -TERM $$" }),
  "a variable that is refused": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password }),
      create: "x",
      environment: { NOPE: "1" },
    }),
  "a port that is closed": (p) => p.create(remote, { connection: connectionTo(1), create: "x" }),
  "a login that is refused": (p, port) =>
    p.create(remote, { connection: connectionTo(port, { password: "wrong" }), create: "x" }),
  "a login that is refused behind a proxy": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, {
        password: "wrong",
        dialErrorLimit: 1,
        proxy: { ...loopback, port, password },
      }),
      create: "x",
    }),
  "another host key": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password, hostKey: STRANGER, dialErrorLimit: 1 }),
      create: "x",
    }),
  "a host key of another type": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password, hostKey: newKey("rsa").public }),
      create: "x",
    }),
  "an agent that is gone": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password, agentSocketPath: "/no/such/agent.sock" }),
      create: "x",
    }),
  "an agent without a name": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password, agentSocketPath: "" }),
      create: "x",
    }),
  "a secret that is printed": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password }),
      create: "cat",
      stdin: secret("planted-stdin"),
    }),
  "a secret in an error": (p, port) =>
    p.create(remote, {
      connection: connectionTo(port, { password }),
      create: secret("cat; echo planted-command; exit 1"),
      stdin: secret("planted-stdin"),
    }),
  "update over SSH": (p, port) => {
    const inputs = {
      connection: connectionTo(port, { password }),
      create: "echo c",
      update: "echo u",
    };
    return p.update(remote, "i", { ...inputs, stdout: "o", stderr: "" }, inputs, inputs);
  },
  "a local command": (p) =>
    p.create(local, { create: "cat; echo $A", stdin: "in", environment: { A: "1" }, dir: "/" }),
  "a local command that fails": (p) => p.create(local, { create: "echo a; exit 7" }),
  "a folder that is not there": (p) => p.create(local, { create: "x", dir: "/no/such" }),
};

async function answerOf(plugin: ProviderUnderTest, ask: (typeof cases)[string], port: number) {
  try {
    // An unknown secret has two valid encodings.
    const answer = lowerOutputs((await ask(plugin, port)) as ValueMap);
    const { id, ...rest } = answer;
    return { ...rest, ...(id !== undefined && { id: String(id).length }) };
  } catch (error) {
    const { code, details } = error as { code: number; details: string };
    // Our plugin does not know what the host offered instead.
    return { code, details: details.replace(/, peer offered: .*/, "") };
  }
}

if (isThere) {
  describe("the official plugin and the embedded one answer alike:", () => {
    let engine: FakeEngine;
    let server: SshServer;
    let plugins: ProviderUnderTest[];

    beforeAll(async () => {
      engine = await FakeEngine.start();
      server = await SshServer.start({ password });
      plugins = [];
      for (const command of [[official], ours]) {
        plugins.push(await (await ProviderUnderTest.start(command, engine)).configure());
      }
    });

    afterAll(async () => {
      for (const plugin of plugins) await plugin.stop();
      await server.stop();
      engine.stop();
    });

    it.each(Object.keys(cases))("%s", async (name) => {
      const [theirs, own] = await Promise.all(
        plugins.map((plugin) => answerOf(plugin, cases[name]!, server.port)),
      );
      expect(own).toEqual(theirs);
    });
  });
}
