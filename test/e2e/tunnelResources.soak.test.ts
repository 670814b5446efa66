import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { tunnelSecret, tunnelToken } from "../../components/features/tunnels/token";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { ACCOUNT, API_TOKEN, RECORDS } from "../lab/cloudflare/loopback";
import { CloudflareStack, STACK_SECRET } from "./cloudflareStack";
import { killRun } from "./runProcesses";

// Not covered: hosts, which cannot be logged in to here (see tunnels.test.ts), and the real Cloudflare.

jest.setTimeout(900_000);

const NOTHING = /Resources:\n\s+\d+ unchanged\n/;
const full = (...names: string[]): string[] => names.map((name) => `${name}.${LAB_ZONE}`).sort();
const ALL = full("g1", "h1", "h2", "p2p");
const ACCESS = ["1 applications", "1 policies", "1 serviceTokens"];
const NONE = {
  tunnels: [],
  records: [],
  access: ["0 applications", "0 policies", "0 serviceTokens"],
};
const STANDING = { tunnels: ALL, records: ALL, access: ACCESS };

/** Number of distinct lines that match; a run repeats its diagnostics at its end. */
const timesSaid = (printed: string, words: RegExp): number =>
  new Set(
    printed
      .split("\n")
      .filter((line) => words.test(line))
      .map((line) => line.replace(/^.*?(error|warning): /, "")),
  ).size;

let stack: CloudflareStack;

beforeEach(async () => {
  stack = await CloudflareStack.start();
});

afterEach(async () => {
  await stack.close();
});

const settled = async (): Promise<string> => {
  const { code, stdout, stderr } = await stack.pulumi("preview", "--expect-no-changes");
  return code === 0 && NOTHING.test(stdout) ? "settled" : stdout + stderr;
};

describe("tunnels at Cloudflare", () => {
  it("are created once and listed in the outputs, with no secret in clear text", async () => {
    const printed = await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    const outputs = await stack.outputs();
    const again = await stack.mustUp();
    expect(again).toMatch(NOTHING);
    expect(await settled()).toBe("settled");
    expect(await stack.outputs()).toEqual(outputs);
    const { p2pDiscovery, tunnels } = outputs as {
      p2pDiscovery: { cloudflare_endpoint: string; nodes: Record<string, { p2p_url: string }> };
      tunnels: { tunnels: Record<string, { id: string }> };
    };
    expect([p2pDiscovery.cloudflare_endpoint, p2pDiscovery.nodes["g1"]?.p2p_url]).toEqual([
      `https://p2p.${LAB_ZONE}`,
      `https://g1.${LAB_ZONE}`,
    ]);
    const own = tunnelSecret(STACK_SECRET, "node:h1", 1);
    const token = tunnelToken(LAB_ACCOUNT_ID, tunnels.tunnels["node:h1"]?.id ?? "", own);
    const [service] = stack.cloudflare.stand.account.serviceTokens;
    const secrets = [own, token, API_TOKEN, JSON.parse(JSON.stringify(service)).secret as string];
    const { stdout: exported } = await stack.pulumi("stack", "export");
    const state = readdirSync(join(stack.folder, "state"), { recursive: true, encoding: "utf8" })
      .map((file) => join(stack.folder, "state", file))
      .filter((path) => statSync(path).isFile())
      .map((path) => readFileSync(path, "utf8"));
    const texts = [printed, again, JSON.stringify(outputs), exported, ...state];
    expect(texts.filter((text) => secrets.some((one) => one && text.includes(one)))).toEqual([]);
  });

  it("cause one message when Cloudflare refuses, and existing ones stay", async () => {
    await stack.mustUp();
    stack.hosts["g2"] = {};
    const said: Record<string, unknown> = {};
    for (const status of [401, 403, 429, 500]) {
      const fault = { status, path: ".*", headers: { "retry-after": "1" } };
      await stack.cloudflare.admin("POST", "/faults", fault);
      const { code, stdout, stderr } = await stack.up();
      await stack.cloudflare.admin("DELETE", "/faults");
      const words = new RegExp(`error: p2p:cloudflare: .*${status}`);
      said[status] = [code, timesSaid(stdout + stderr, words)];
    }
    expect(said).toEqual({ "401": [1, 1], "403": [1, 1], "429": [1, 1], "500": [1, 1] });
    expect(await stack.names()).toEqual(STANDING);
    await stack.mustUp();
    expect((await stack.names()).tunnels).toEqual(full("g1", "g2", "h1", "h2", "p2p"));
    expect(await settled()).toBe("settled");
  });

  it("report a missing zone, and create nothing", async () => {
    stack.settings["zone"] = "another.example";
    const { code, stdout, stderr } = await stack.up();
    expect([code, timesSaid(stdout + stderr, /error: .*knows no zone another\.example/)]).toEqual([
      1, 1,
    ]);
    expect(await stack.names()).toEqual(NONE);
  });

  it("stop at the first object that a quota refuses, and continue when there is room", async () => {
    await stack.cloudflare.admin("POST", "/limits", { tunnels: 0 });
    const { code, stdout, stderr } = await stack.up();
    expect(code).not.toBe(0);
    expect(timesSaid(stdout + stderr, /error:.*cfd_tunnel/)).toBe(1);
    await stack.cloudflare.admin("DELETE", "/limits");
    await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    expect(await settled()).toBe("settled");
  });

  it("keep foreign records and tunnels; only the nodes concerned wait", async () => {
    const theirs = { type: "A", name: `g1.${LAB_ZONE}`, content: "192.0.2.7", proxied: false };
    const made = await stack.cloudflare.api("POST", RECORDS, { ...theirs, ttl: 300 });
    await stack.cloudflare.api("POST", `${ACCOUNT}/cfd_tunnel`, {
      name: `h2.${LAB_ZONE}`,
      config_src: "cloudflare",
    });
    const printed = await stack.mustUp();
    expect(printed).toMatch(/the DNS record g1\.fleet\.example \(A 192\.0\.2\.7\) is not ours/);
    expect(printed).toMatch(/the tunnel name h2\.fleet\.example is taken/);
    expect(await stack.names()).toMatchObject({
      tunnels: full("h1", "h2", "p2p"),
      records: full("g1", "h1", "p2p"),
    });
    const record = `${RECORDS}/${String(made.body.result["id"])}`;
    expect((await stack.cloudflare.api("GET", record)).body.result).toMatchObject(theirs);
    expect(await stack.mustUp()).toMatch(NOTHING);
    await stack.cloudflare.api("DELETE", record);
    await stack.mustUp();
    expect((await stack.names()).records).toEqual(full("g1", "h1", "p2p"));
    expect((await stack.names()).tunnels).toEqual(full("g1", "h1", "h2", "p2p"));
  });

  it("take over existing objects that are configured", async () => {
    const tunnel = await stack.cloudflare.api("POST", `${ACCOUNT}/cfd_tunnel`, {
      name: "theirs",
      config_src: "cloudflare",
    });
    const record = await stack.cloudflare.api("POST", RECORDS, {
      type: "CNAME",
      name: `g1.${LAB_ZONE}`,
      content: "old.example.com",
      proxied: false,
      ttl: 300,
    });
    const ids = {
      tunnel: String(tunnel.body.result["id"]),
      record: String(record.body.result["id"]),
    };
    stack.settings["adopt"] = { g1: ids };
    await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    const { tunnels } = (await stack.outputs()) as { tunnels: { tunnels: Record<string, object> } };
    expect(tunnels.tunnels["node:g1"]).toMatchObject({ id: ids.tunnel, record: ids.record });
    expect(await settled()).toBe("settled");
    delete stack.hosts["g1"];
    await stack.mustUp();
    expect((await stack.names()).tunnels).toEqual(full("h1", "h2", "p2p"));
  });

  it("are deleted with their host, even if its connector died with open connections", async () => {
    await stack.mustUp();
    const { tunnels } = (await stack.outputs()) as {
      tunnels: { tunnels: Record<string, { id: string }> };
    };
    const id = tunnels.tunnels["node:g1"]?.id ?? "";
    const own = tunnelSecret(STACK_SECRET, "node:g1", 1);
    const connector = await stack.cloudflare.connector(tunnelToken(LAB_ACCOUNT_ID, id, own));
    await connector.ready();
    // The connector keeps its connections open but never reconnects, like a machine that was unplugged.
    connector.process.kill("SIGSTOP");
    delete stack.hosts["g1"];
    await stack.mustUp();
    expect(await stack.names()).toEqual({
      ...STANDING,
      tunnels: full("h1", "h2", "p2p"),
      records: full("h1", "h2", "p2p"),
    });
    expect(await settled()).toBe("settled");
  });

  it("stay during maintenance, go with a dropped entry, return with it, and go with p2p:state absent", async () => {
    await stack.simulateHosts();
    await stack.mustUp();
    stack.hosts["g1"] = { status: "maintenance" };
    await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    delete stack.hosts["g1"];
    expect(await stack.mustUp()).toContain("but not stopped: g1;");
    expect((await stack.names()).tunnels).toEqual(full("h1", "h2", "p2p"));
    // Its certificate was revoked when it left.
    stack.hosts["g1"] = { p2p_key_generation: 2 };
    await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    stack.config["p2p:state"] = "absent";
    await stack.mustUp();
    expect(await stack.names()).toEqual(NONE);
  });

  it("are all deleted when tunnels are turned off", async () => {
    await stack.mustUp();
    stack.config["p2p:cloudflare"] = {};
    await stack.mustUp();
    expect(await stack.names()).toEqual(NONE);
    expect(await settled()).toBe("settled");
  });

  const cuts = [
    ["POST", "cfd_tunnel$"],
    ["POST", "service_tokens"],
    ["POST", "dns_records"],
    ["PUT", "configurations"],
    ["POST", "policies"],
    ["POST", "apps"],
  ] as const;

  it.each(cuts)("recover from a run that is killed at its first %s %s", async (method, path) => {
    await killedAt(method, path);
    await recovered();
  });

  it("recover from a killed run that would have saved its state at the end", async () => {
    stack.environment["PULUMI_SKIP_CHECKPOINTS"] = "true";
    await killedAt("POST", "dns_records");
    expect(await stack.names()).toMatchObject({ tunnels: ALL, access: ACCESS });
    expect((await stack.state()).deployment.resources ?? []).toEqual([]);
    await recovered();
  });

  it("stay behind the same application after a lost state, and accept the hosts' token until it is replaced", async () => {
    const { applications, serviceTokens } = stack.cloudflare.stand.account;
    await stack.simulateHosts();
    const empty = join(stack.folder, "empty.json");
    await stack.pulumi("stack", "export", "--file", empty);
    await stack.mustUp();
    const before = [...applications.keys()];
    await stack.pulumi("stack", "import", "--file", empty);
    expect(await stack.pulumi("preview")).toMatchObject({ code: 0 });
    await stack.mustUp();
    expect([[...applications.keys()], serviceTokens.size]).toEqual([before, 2]);
    await stack.mustUp();
    expect(await stack.names()).toEqual(STANDING);
    expect(await settled()).toBe("settled");
  });

  it("take a leaving name out of service before Access stops guarding it", async () => {
    await stack.mustUp();
    delete stack.hosts["g1"];
    await killedAt("PUT", "access/apps");
    const left = await stack.cloudflare.api("GET", `${RECORDS}?name=g1.${LAB_ZONE}`);
    expect(left.body.result).toMatchObject([{ name: `g1.${LAB_ZONE}`, proxied: false }]);
    expect(await stack.mustUpAfterKill()).not.toMatch(/open to everybody/);
    expect((await stack.names()).records).toEqual(full("h1", "h2", "p2p"));
    expect(await settled()).toBe("settled");
  });

  /** The call succeeds, but the response never arrives, and the engine dies without it. */
  async function killedAt(method: string, path: string): Promise<void> {
    const fault = { method, path, kind: "lost", times: 1 };
    await stack.cloudflare.admin("POST", "/faults", fault);
    const running = stack.up();
    await requested(method, path);
    killRun(stack.folder, "engine");
    await running;
    await stack.cloudflare.admin("DELETE", "/faults");
  }

  async function recovered(): Promise<void> {
    await stack.mustUpAfterKill();
    expect(await stack.names()).toEqual(STANDING);
    expect((await stack.state()).deployment.pending_operations ?? []).toEqual([]);
    expect(await settled()).toBe("settled");
  }

  async function requested(method: string, path: string): Promise<void> {
    for (;;) {
      const list = (await stack.cloudflare.admin("GET", "/requests")) as unknown as {
        method: string;
        path: string;
      }[];
      if (list.some((one) => one.method === method && new RegExp(path).test(one.path))) return;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }
});
