/** The real rsync, with the daemon's arguments, through real forwarders on loopback. */

import { execFile, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { sshProgram } from "../../../../../components/features/copies/transfers/part";
import { forwarderProgram } from "../../../../../components/features/paths/forwarder";
import { certificateFiles } from "../../../../../lab/cloudflare/certificates";
import { isSoak } from "../../../../e2e/soak";
import { eventually } from "../../../../eventually";
import { whyNoCloudflared } from "../../../../lab/cloudflare/closedNetwork";
import { BUILD_MS, Loopback } from "../../../../lab/cloudflare/loopback";
import { describeUnless } from "../../../../skip";
import { certified } from "../../paths/certified";
import {
  ask,
  cleanUp,
  edge,
  type Forwarder,
  link,
  type Link,
  pair,
  temporaryFolder,
} from "../../paths/forwarders";
import { isAt, relayed } from "../../relay/relayed";

const MODEL = randomBytes(6 << 20);
const MODEL_PATH = "~/ringrift/ai-service/models/candidate.pth";
/** As the leader fetches a model; a worker fetches training data without `-e`. */
const LOGIN = ["-e", "ssh -p 2222 -i ~/.ssh/none -o StrictHostKeyChecking=no -o ConnectTimeout=30"];

const hasRsync = spawnSync("rsync", ["--version"]).status === 0;
const withRsync = describeUnless(!hasRsync && "rsync is not installed");

const digest = (data: Buffer) => createHash("sha256").update(data).digest("hex");

function write(path: string, content: string | Buffer, mode = 0o644): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, content, { mode });
}

/** Gives a node a checkout with a model, and turns its transfers on. @returns the checkout */
function serve({ folder }: Forwarder): string {
  const home = temporaryFolder();
  const service = join(home, "ringrift", "ai-service");
  write(join(service, "models", "candidate.pth"), MODEL);
  write(join(service, "data", "training", "hex 2p.npz"), "games");
  write(join(service, "data", "training", "notes.txt"), "notes");
  write(join(service, "config", "distributed_hosts.yaml"), "planted: secret");
  write(join(service, "data-private", "key"), "planted: secret");
  fs.symlinkSync("../config", join(service, "data", "out"));
  fs.symlinkSync("../config/distributed_hosts.yaml", join(service, "models", "out.pth"));
  const folders = [join(service, "models"), join(service, "data")];
  write(join(folder, "transfers.json"), JSON.stringify({ folders, home }));
  return service;
}

/** Runs programs as a node's daemon would: with our ssh first on the PATH, and then a fake one. */
function daemonOf({ folder }: Forwarder) {
  write(join(folder, "bin", "ssh"), sshProgram("/usr/bin/python3"), 0o755);
  write(join(folder, "system", "ssh"), '#!/bin/sh\necho "own ssh: $*"\n', 0o755);
  fs.symlinkSync("nodes", join(folder, "nodes.json"));
  fs.symlinkSync("own", join(folder, "settings.json"));
  const env = { PATH: `${folder}/bin:${folder}/system:/usr/local/bin:/usr/bin:/bin` };
  const run = (program: string, ...args: string[]) =>
    new Promise<{ code: unknown; text: string }>((resolve) => {
      execFile(program, args, { env }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, text: stdout + stderr }),
      );
    });
  const fetchInto = async (into: string, address: string, path: string, ...options: string[]) => {
    const args = ["-az", "--timeout=120", ...options, `root@${address}:${path}`, `${into}/`];
    return { ...(await run("rsync", ...args)), into, files: fs.readdirSync(into).sort() };
  };
  const fetch = (address: string, path: string, ...options: string[]) =>
    fetchInto(temporaryFolder(), address, path, ...options);
  const fetchesModel = async (address: string, ...options: string[]) => {
    const { code, text, into } = await fetch(address, MODEL_PATH, ...options);
    expect({ code, text }).toEqual({ code: 0, text: "" });
    expect(digest(fs.readFileSync(join(into, "candidate.pth")))).toBe(digest(MODEL));
  };
  return { run, fetch, fetchInto, fetchesModel };
}

withRsync("over the direct path", () => {
  let nodes: Awaited<ReturnType<typeof pair>>;
  let a: ReturnType<typeof daemonOf>;
  let service: string;
  let b: string;

  beforeAll(async () => {
    nodes = await pair();
    [a, service, b] = [daemonOf(nodes.a), serve(nodes.b), nodes.toB.host];
  });
  afterAll(cleanUp);

  it("fetches a model, and the forwarder records it", async () => {
    await a.fetchesModel(b, ...LOGIN);
    const events = (await nodes.b.events()).filter(({ what }) => what === "transfer");
    expect(events).toMatchObject([
      { peer: "a", reason: expect.stringMatching(/\.pth: \d+ bytes$/) },
    ]);
    expect(nodes.daemonB.seen).toEqual([]);
  });

  it.each([
    ["a name with a space", "~/ringrift/ai-service/data/training/hex 2p.npz", [], ["hex 2p.npz"]],
    ["a wildcard", "ringrift/ai-service/data/*/*.txt", [], ["notes.txt"]],
    [
      "a folder with patterns",
      "~/ringrift/ai-service/data/training/",
      ["--exclude=*.txt"],
      ["hex 2p.npz"],
    ],
    [
      "protocol 29, as on a Mac",
      "~/ringrift/ai-service/data/training/",
      ["--protocol=29", "--exclude=h*"],
      ["notes.txt"],
    ],
    [
      "without compression",
      "~/ringrift/ai-service/data/training/notes.txt",
      ["--no-z"],
      ["notes.txt"],
    ],
  ])("fetches %s", async (_, path, options, files) => {
    expect(await a.fetch(b, path, ...options)).toMatchObject({ code: 0, text: "", files });
  });

  it.each([
    "--partial-dir=.rsync-partial",
    "--delay-updates --delete --ignore-errors",
    "--backup --backup-dir=. --suffix=.old",
    "--block-size=4096 --modify-window=1 --fuzzy --no-specials --info=stats2",
  ])("fetches with the receiver's options %s", async (options) => {
    const fetched = await a.fetch(b, `${service}/data/training/`, ...options.split(" "));
    expect(fetched).toMatchObject({ code: 0, files: ["hex 2p.npz", "notes.txt"] });
  });

  it("updates an older copy, for which rsync sends checksums the other way", async () => {
    const target = join(temporaryFolder(), "candidate.pth");
    write(target, Buffer.concat([randomBytes(1000), MODEL.subarray(5000)]));
    const done = await a.run("rsync", "-az", `${b}:${service}/models/candidate.pth`, target);
    expect(done).toEqual({ code: 0, text: "" });
    expect(digest(fs.readFileSync(target))).toBe(digest(MODEL));
  });

  it("gives rsync's own error for a missing file", async () => {
    const { code, text } = await a.fetch(b, "~/ringrift/ai-service/models/none.pth");
    expect([code, text]).toEqual([23, expect.stringContaining("No such file")]);
  });

  it.each([
    ["the inventory", "config/distributed_hosts.yaml", [], "is outside"],
    ["a folder whose name begins alike", "data-private/key", [], "is outside"],
    ["..", "models/../config/distributed_hosts.yaml", [], ".. is not allowed"],
    ["a link to a file", "models/out.pth", [], "is outside"],
    ["a link to a folder", "data/out/", [], "is outside"],
    ["a link behind a wildcard", "data/*/distributed_hosts.yaml", [], "is outside"],
    ["following links", "data/", ["--copy-links"], "is not allowed"],
    ["following unsafe links", "data/", ["--copy-unsafe-links"], "is not allowed"],
    ["following links to folders", "data/", ["--copy-dirlinks"], "is not allowed"],
    ["hidden arguments", "data/", ["-s"], "names no path"],
    ["removing what was sent", "models/candidate.pth", ["--remove-source-files"], "is not allowed"],
    ["another program", "data/", ["--rsync-path=sh -c id; rsync"], "only rsync"],
    ["a log file", "data/", ["-M--log-file=/tmp/x"], "is not allowed"],
    [
      "a filter that reads a file",
      "data/",
      ["--filter=: ../config/distributed_hosts.yaml"],
      "only --include",
    ],
  ])("refuses %s", async (_, path, options, reason) => {
    const { code, text, files } = await a.fetch(b, `${service}/${path}`, ...options);
    expect([code === 0, files]).toEqual([false, []]);
    expect(text).toContain(reason);
    expect(text).not.toContain("planted");
  });

  it("copies links in a folder as links", async () => {
    const { code, into } = await a.fetch(b, `${service}/data/`);
    expect([code, fs.readlinkSync(join(into, "out"))]).toEqual([0, "../config"]);
  });

  it("refuses a push", async () => {
    const { text } = await a.run("rsync", "-az", __filename, `${b}:${service}/models/pushed`);
    expect(text).toContain("b: access is read-only");
    expect(fs.existsSync(join(service, "models", "pushed"))).toBe(false);
  });

  it.each([[[]], [["uptime"]], [["-L", "1:localhost:22", "rsync"]]])(
    "refuses ssh %j",
    async (args) => {
      const { code, text } = await a.run("ssh", "-p", "22", `root@${b}`, ...args);
      expect([code, text]).toEqual([255, expect.stringContaining("no shell and no forwarding")]);
    },
  );

  it("refuses a shell to a client that does not ask through our ssh", async () => {
    const request = { method: "PUT", path: `/.p2p/transfers/${"0".repeat(32)}`, body: "sh -c id" };
    const { status, body } = await ask(b, nodes.toB.port, request);
    expect([status, body]).toEqual([403, expect.stringContaining("there is no shell")]);
  });

  it("leaves other destinations to the machine's own ssh", async () => {
    expect(await a.run("ssh", "-p", "22", "git@example.org", "ls -l")).toEqual({
      code: 0,
      text: "own ssh: -p 22 git@example.org ls -l\n",
    });
  });

  it("serves a node's own address, once its transfers are on", async () => {
    expect((await a.fetch(nodes.fromA, MODEL_PATH)).text).toContain("transfers are off");
    serve(nodes.a);
    await a.fetchesModel(nodes.fromA);
  });

  it("stops serving when transfers are turned off", async () => {
    fs.rmSync(join(nodes.b.folder, "transfers.json"));
    expect((await a.fetch(b, MODEL_PATH)).text).toContain("b: transfers are off on this node");
  });
});

withRsync("over other paths", () => {
  afterEach(cleanUp);

  it("continues on a tunnel when the direct path is cut in the middle", async () => {
    let direct: Link | undefined;
    let tunnel: Awaited<ReturnType<typeof edge>> | undefined;
    const { a, b, toB } = await pair({
      waysToB: async (inbound) => {
        [direct, tunnel] = [await link(inbound), await edge(inbound)];
        const cloudflare = `https://localhost:${tunnel.port}`;
        return {
          methods: ["direct", "cloudflare"],
          direct: `127.0.0.1:${direct.port}`,
          cloudflare,
        };
      },
    });
    a.configure({ caFile: tunnel?.certificate });
    await eventually(
      async () => (await a.status()).peers["b"]?.paths.every(({ up }) => up) || undefined,
    );
    serve(b);
    const fetching = daemonOf(a).fetchesModel(toB.host, "--bwlimit=1000");
    await eventually(async () => (await a.status()).peers["b"]?.requests || undefined);
    await direct?.set("refuse");
    tunnel?.upgraded.splice(0);
    await fetching;
    // The edge sees only ciphertext. Pings alone are far smaller.
    expect(Buffer.concat(tunnel?.upgraded ?? []).length).toBeGreaterThan(200_000);
  });

  it("works both ways between nodes that can only dial out", async () => {
    const { a, b } = await relayed();
    if (!a || !b) throw new Error("no nodes");
    await Promise.all([isAt(a, "r1"), isAt(b, "r1")]);
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      serve(to.forwarder);
      await daemonOf(from.forwarder).fetchesModel(from.at(to.name).host);
    }
  });

  it("fails, and leaves no half model, when the sender's forwarder restarts", async () => {
    const { a, b, toB } = await pair();
    serve(b);
    const into = temporaryFolder();
    const fetching = daemonOf(a).fetchInto(into, toB.host, MODEL_PATH, "--bwlimit=100");
    // rsync's temporary file. Before it exists, the transfer would just begin after the restart.
    await eventually(() => fs.readdirSync(into)[0]);
    await b.kill("SIGKILL");
    await b.start();
    expect(await fetching).toMatchObject({ files: [], text: expect.stringContaining("restarted") });
  });
});

withRsync("large and slow copies", () => {
  afterEach(cleanUp);

  /** Shortens a time in a packed program. The soak keeps the real one. */
  function shortened(program: string, real: string, short: string): string {
    expect(program).toContain(real);
    return isSoak ? program : program.replace(real, short);
  }

  it("keep the session of a receiver that reads nothing for long, but not of one that is gone", async () => {
    const program = join(temporaryFolder(), "forwarder.py");
    write(program, shortened(forwarderProgram(), "EXPIRY = 10.0, 120.0", "EXPIRY = 1, 8"));
    const { a, b, toB } = await pair({ optionsB: { program } });
    serve(b);
    const daemon = daemonOf(a);
    const ssh = shortened(sshProgram("/usr/bin/python3"), "KEEP_ALIVE = 25.0", "KEEP_ALIVE = 0.5");
    write(join(a.folder, "bin/ssh"), ssh);
    const pause = `dd bs=16k count=40 status=none; sleep ${isSoak ? 150 : 12}; cat`;
    write(join(a.folder, "bin/slow"), `#!/bin/sh\nssh "$@" | { ${pause}; }\n`, 0o755);
    const put = (body: string) =>
      ask(toB.host, toB.port, { method: "PUT", path: `/.p2p/transfers/${"0".repeat(32)}`, body });
    expect((await put(`rsync --server --sender . ${MODEL_PATH}`)).status).toBe(200);
    await daemon.fetchesModel(toB.host, "-e", "slow", "--blocking-io", "--timeout=0");
    expect((await put("")).status).toBe(410);
  }, 400_000);
});

describeUnless(hasRsync ? whyNoCloudflared() : "rsync is not installed")(
  "through the real cloudflared",
  () => {
    let lab: Loopback;
    // Forwarders find the edge by this name without the lab's DNS.
    beforeEach(async () => void (lab = await Loopback.withCloudflared("localhost")), BUILD_MS);
    afterEach(async () => {
      await cleanUp();
      await lab.close();
    });

    it("carries a model of 200 MB, and empty requests", async () => {
      const paths = async (inbound: number) => {
        await (await lab.connector((await lab.tunnel("@", inbound)).token)).ready();
        return { cloudflare: `https://localhost:${lab.stand.ports.edge}` };
      };
      const {
        nodes: { a, b },
      } = await certified(
        { a: { role: "voter" }, b: { paths } },
        {
          own: () => ({ caFile: certificateFiles(lab.folder).ca.cert, timeoutSeconds: 10 }),
        },
      );
      const model = randomBytes(200e6);
      write(join(serve(b.forwarder), "models", "candidate.pth"), model);
      const { code, text, into } = await daemonOf(a.forwarder).fetch(b.address, MODEL_PATH);
      expect({ code, text }).toEqual({ code: 0, text: "" });
      expect(digest(fs.readFileSync(join(into, "candidate.pth")))).toBe(digest(model));
      const unknown = `/.p2p/transfers/${"0".repeat(32)}`;
      expect((await a.ask("b", { method: "POST", path: "/heartbeat" })).status).toBe(200);
      expect((await a.ask("b", { method: "PUT", path: unknown })).status).toBe(410);
      const chunked = {
        method: "PUT",
        path: unknown,
        headers: { "transfer-encoding": "chunked" },
        body: "x",
      };
      expect((await a.ask("b", chunked)).status).toBe(413);
    });
  },
);
