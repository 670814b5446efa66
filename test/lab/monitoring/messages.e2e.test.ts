import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { renderAlertmanager } from "../../../components/features/monitoring/alertmanager";
import { renderMessages } from "../../../components/features/monitoring/messages";
import { renderRules } from "../../../components/features/monitoring/rules";
import { fillMonitoringCache, monitoringArchive } from "../../../lab/fleet/monitoringCache";
import { silent } from "../../../lab/fleet/progress";
import { until } from "../../../lab/fleet/until";
import { PAIR } from "../../components/features/monitoring/pair";
import { onLab } from "../../onLab";

// The real Alertmanager with the stack's routes, and a fake receiver on loopback for Slack and Discord, whose own handling
// of messages is not covered. Delays are shortened.

const title = "messages to people";
jest.setTimeout(3_600_000);

/** Replace 30 s and 1 min. */
const WAITS = { group_wait: "2s", group_interval: "6s" } as const;

/** Runs a new exporter's job twice, 100 s apart, beside a Prometheus that sees the fleet and finds no problem. */
const SEND_ENDINGS = `import sys, time
from exporter import alert_endings as job
job.ALERTMANAGER, job.RECORD, ask = int(sys.argv[1]), sys.argv[2], job.ask
well = {"data": {"alerts": [], "result": [{"value": [0, "0"]}]}}
job.ask = lambda port, *rest: well if port == job.PROMETHEUS else ask(port, *rest)
endings = job.AlertEndings()
for seconds in (-2, 98):
    endings.update(job.read_view(), time.time() + seconds)`;

interface Embed {
  readonly title: string;
  readonly text?: string;
  readonly description?: string;
}

interface Body {
  readonly attachments?: readonly Embed[];
  readonly embeds?: readonly Embed[];
}

type Chat = "/slack" | "/discord";
type Answer = 200 | 429 | 500 | "never";

/** Records accepted messages, and returns the configured response. */
class Chats {
  readonly accepted: { readonly chat: string; readonly title: string; readonly text: string }[] =
    [];
  readonly refused: string[] = [];
  readonly answers = new Map<string, Answer>();
  readonly server: Server = createServer((request, response) => {
    const chat = request.url ?? "";
    const answer = this.answers.get(chat) ?? 200;
    textOf(request).then((body) => {
      if (answer !== 200) this.refused.push(chat);
      if (answer === "never") return;
      if (answer === 200) this.accept(chat, JSON.parse(body) as Body);
      response.writeHead(answer, answer === 429 ? { "retry-after": "1" } : {});
      response.end(answer === 200 ? "ok" : "no");
    }, response.destroy);
  });

  titles(chat: Chat): string[] {
    return this.accepted.filter((one) => one.chat === chat).map((one) => one.title);
  }

  private accept(chat: string, { attachments, embeds }: Body): void {
    const [found] = attachments ?? embeds ?? [];
    const text = found?.text ?? found?.description ?? "";
    this.accepted.push({ chat, title: found?.title ?? "", text });
  }
}

onLab(title, () => {
  const folder = mkdtempSync(join(tmpdir(), "messages-"));
  const chats = new Chats();
  let alertmanager: ChildProcess;
  let api: string;

  const listen = (server: Server) =>
    new Promise<number>((resolve) => {
      server.listen(0, "127.0.0.1", () => resolve((server.address() as AddressInfo).port));
    });

  /** Sends alerts as Prometheus does. @param seconds until they end; negative: since they ended */
  const tell = async (
    name: string,
    hosts: readonly string[],
    seconds = 3600,
    provider = "vast",
  ) => {
    const alerts = hosts.map((node) => ({
      labels: { alertname: name, provider, node, severity: "warning", scope: "node" },
      annotations: {
        summary: "no monitor reaches the host",
        runbook_url: "https://example.com/r",
      },
      // For a resolved alert, Alertmanager keeps the original start time.
      ...(seconds > 0 ? { startsAt: new Date().toISOString() } : {}),
      endsAt: new Date(Date.now() + seconds * 1000).toISOString(),
    }));
    const body = JSON.stringify(alerts);
    const headers = { "content-type": "application/json" };
    const answer = await fetch(`${api}/api/v2/alerts`, { method: "POST", headers, body });
    expect(answer.status).toBe(200);
  };
  const heard = (chat: Chat, wanted: string) =>
    until(() => chats.titles(chat).includes(wanted), 60_000, 100);

  beforeAll(async () => {
    const cache = await fillMonitoringCache(silent);
    const archive = monitoringArchive(cache, "alertmanager");
    expect(spawnSync("tar", ["-xzf", archive.path, "-C", folder]).status).toBe(0);
    const port = await listen(chats.server);
    for (const chat of ["slack", "discord"])
      writeFileSync(join(folder, `${chat}-webhook`), `http://127.0.0.1:${port}/${chat}\n`);
    writeFileSync(join(folder, "messages.tmpl"), renderMessages(renderRules(PAIR)));
    const rendered = renderAlertmanager({
      slack: true,
      discord: true,
      watchdog: false,
      paired: true,
      receiver: {},
      templates: "messages.tmpl",
    });
    const config = Object.entries(WAITS).reduce(
      (text, [key, wait]) => text.replace(new RegExp(`^(  ${key}: ).*$`, "m"), `$1${wait}`),
      rendered.replaceAll("/etc/ringrift/", `${folder}/`),
    );
    writeFileSync(join(folder, "alertmanager.yml"), config);
    const free = createServer();
    const own = await listen(free);
    await new Promise((resolve) => free.close(resolve));
    api = `http://127.0.0.1:${own}`;
    const args = [
      "--config.file=alertmanager.yml",
      `--storage.path=${folder}/data`,
      `--web.listen-address=127.0.0.1:${own}`,
      "--cluster.listen-address=",
    ];
    // Templates that Debian's version reads from disk, mounted for this process only.
    const share = 'mount --bind "$0" /usr/share && exec "$@"';
    const inside = ["--mount", "sh", "-c", share, join(cache, "share")];
    const program = join(folder, archive.folder, "alertmanager");
    alertmanager = spawn("unshare", [...inside, program, ...args], {
      cwd: folder,
      stdio: "ignore",
    });
    const isReady = () =>
      fetch(`${api}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      );
    expect(await until(isReady, 60_000, 200)).toBe(true);
  });

  afterAll(async () => {
    alertmanager?.kill("SIGKILL");
    chats.server.closeAllConnections();
    await new Promise((resolve) => chats.server.close(resolve));
    rmSync(folder, { recursive: true, force: true });
  });

  it("are one for twenty hosts of a provider, and one when they recover, with the duration", async () => {
    const hosts = Array.from({ length: 20 }, (_, index) => `v${index + 10}`);
    await tell("NodeDown", hosts);
    for (const chat of ["/slack", "/discord"] as const)
      expect([chat, await heard(chat, "20 × NodeDown at vast")]).toEqual([chat, true]);
    await tell("NodeDown", hosts, -1);
    for (const chat of ["/slack", "/discord"] as const)
      expect([chat, await heard(chat, "OK: NodeDown at vast")]).toEqual([chat, true]);
    const [first, last] = chats.accepted.filter(({ chat }) => chat === "/slack");
    const lines = hosts.slice(0, 15).map((host) => `• ${host}: no monitor reaches the host`);
    expect(first?.text).toBe([...lines, "20 in all", "https://example.com/r"].join("\n"));
    expect(chats.accepted.find(({ chat }) => chat === "/discord")?.text).toBe(
      ["```", ...lines, "20 in all", "```", "https://example.com/r"].join("\n"),
    );
    expect(last?.text).toMatch(
      /^✓ v10: no monitor reaches the host, (the alert lasted|over after about) \d+s\n/,
    );
    expect(chats.accepted).toHaveLength(4);
  });

  it("do not mention a provider's hosts while all of it is down", async () => {
    await tell("ProviderDown", [""], 3600, "aws");
    await tell("NodeDown", ["a1", "a2", "a3"], 3600, "aws");
    expect(await heard("/slack", "1 × ProviderDown at aws")).toBe(true);
    await tell("NodeDown", ["h1"], 3600, "hetzner");
    expect(await heard("/slack", "1 × NodeDown at hetzner")).toBe(true);
    expect(chats.titles("/slack")).not.toContainEqual(expect.stringContaining("NodeDown at aws"));
  });

  it.each([429, 500, "never"] as const)(
    "reach the other chat while one answers %s, and that one later",
    async (answer) => {
      chats.answers.set("/slack", answer);
      const provider = `answers-${answer}`;
      const wanted = `1 × DiskNearlyFull at ${provider}`;
      await tell("DiskNearlyFull", ["h1"], 3600, provider);
      expect(await heard("/discord", wanted)).toBe(true);
      expect(await until(() => chats.refused.length > 0, 60_000, 100)).toBe(true);
      expect(chats.titles("/slack")).not.toContain(wanted);
      chats.answers.delete("/slack");
      expect(await heard("/slack", wanted)).toBe(true);
      chats.refused.length = 0;
    },
  );

  it("are held back while the other monitor sends", async () => {
    await tell("StandBy", ["h1"], 15, "hetzner");
    const from = Date.now();
    await tell("ClockOff", ["h2"], 3600, "hetzner");
    expect(await heard("/slack", "1 × ClockOff at hetzner")).toBe(true);
    expect(Date.now() - from).toBeGreaterThan(14_000);
    expect(chats.titles("/slack")).not.toContainEqual(expect.stringContaining("StandBy"));
  });

  it("get one ending each, also if the other monitor has returned meanwhile", async () => {
    const runExporter = () => {
      const args = ["-Bc", SEND_ENDINGS, new URL(api).port, join(folder, "sent.json")];
      expect(spawnSync("python3", args, { cwd: "payload", encoding: "utf8" }).stderr).toBe("");
    };
    const from = chats.titles("/slack").length;
    for (const name of ["NoLeader", "GpuUnavailable"]) await tell(name, ["h1"], 3600, "late");
    for (const name of ["NoLeader", "GpuUnavailable"])
      expect(await heard("/slack", `1 × ${name} at late`)).toBe(true);
    runExporter();
    await tell("GpuUnavailable", ["h1"], -1, "late");
    expect(await heard("/slack", "OK: GpuUnavailable at late")).toBe(true);

    await tell("StandBy", ["h1"], 3600, "hetzner");
    await tell("CutOff", ["h1"], 3600, "late");
    runExporter();
    for (const name of ["NoLeader", "CutOff"]) await tell(name, ["h1"], -1, "late");
    runExporter();
    expect(await heard("/slack", "OK: NoLeader at late")).toBe(true);
    expect(chats.titles("/slack").slice(from + 2)).toEqual([
      "OK: GpuUnavailable at late",
      "OK: NoLeader at late",
    ]);
    // NoLeader fires after two minutes, which belong to the outage.
    expect(chats.accepted.at(-1)?.text).toMatch(/, over after about [23]m\d+s\n/);
  });
});
