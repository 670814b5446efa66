import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { tellChat } from "../../cli/repair/chat";
import { lockedSince, lockIn } from "../../cli/repair/lock";
import { exitCodeOf, newsOf, type PassReport, withoutRun } from "../../cli/repair/report";
import { newestRecords, timeAfter } from "../../components/features/repair/records";
import { readEngineCommand } from "../../components/fleet/common/engineCommand";
import { readSettings } from "../../components/fleet/settings/fleetSettings";

const QUIET: PassReport = { ...withoutRun("done", ""), reasons: [] };
const held = (...hosts: string[]): PassReport => ({
  ...QUIET,
  left: [{ hosts, state: "held", detail: "held: a reason" }],
});

describe("the chat", () => {
  it("hears of every repair, of a problem when it begins, and of nothing else", () => {
    const repaired = [{ hosts: ["h3"], state: "changed" as const, detail: "started" }];
    const reports = [
      QUIET,
      held("h1"),
      withoutRun("locked", "another run"),
      held("h1", "h2"),
      { ...held("h1"), repaired },
      { ...QUIET, repaired },
      held("h1"),
    ];
    let told: readonly string[] = [];
    const heard = reports.map((report) => {
      const news = newsOf(report, told);
      told = news.told;
      return news.lines;
    });
    expect(heard).toEqual([
      [],
      ["left h1: held: a reason"],
      [],
      ["left h2: held: a reason"],
      ["repaired h3: started"],
      ["repaired h3: started"],
      ["left h1: held: a reason"],
    ]);
  });

  it("gets no mention from a host's text, and a failure does not show the URL", async () => {
    const bodies: Record<string, unknown> = {};
    const server = createServer((request, response) => {
      void json(request).then((body) => {
        bodies[request.url ?? ""] = body;
        response.writeHead(request.url === "/slack" ? 200 : 404).end();
      });
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const config = new Map([
      ["p2p:slackWebhook", `${base}/slack\n`],
      ["p2p:discordWebhook", `${base}/discord`],
    ]);
    const failures = await tellChat(config, `<!channel> @everyone ${"x".repeat(3000)}`);
    server.close();
    expect(failures).toEqual(["p2p:discordWebhook: status 404"]);
    expect(bodies).toMatchObject({
      "/slack": { text: expect.stringMatching(/^&lt;!channel&gt;/) as string },
      "/discord": {
        content: expect.stringMatching(/^.{1,2000}$/) as string,
        allowed_mentions: { parse: [] },
      },
    });
  });
});

describe("a lock", () => {
  const now = new Date("2026-01-01T12:00:00Z");
  const FIRST = "2026-01-01T11:00:00.000Z";

  it("is as old as its owner says", () => {
    const lock = lockIn(
      "error: the stack is currently locked by 1 lock(s). Either wait for the other process(es) to end or delete the lock file with `pulumi cancel`.\n" +
        "  file:///state/.pulumi/locks/organization/p2p/prod/a.json: created by ci@runner (pid 7) at 2026-01-01T10:00:00+01:00\n",
    );
    expect(lock?.owner).toMatchObject({ username: "ci", hostname: "runner", pid: 7 });
    expect(lockedSince(lock?.owner, FIRST, now)).toBe("2026-01-01T09:00:00.000Z");
  });

  it("without an owner counts from the first pass that met it", () => {
    expect(lockIn("error: [409] Conflict: Another update is currently in progress.")).toEqual({});
    expect(lockedSince(undefined, FIRST, now)).toBe(FIRST);
    expect(lockedSince(undefined, null, now)).toBe(now.toISOString());
    expect(lockIn("h1: blocked by nginx")).toBeUndefined();
  });

  it("is a failure only if it stays", () => {
    const codes = [false, true].map((stays) => exitCodeOf(withoutRun("locked", "", stays)));
    expect(codes).toEqual([3, 1]);
  });
});

it("a resume outweighs the pause on a host that missed it, also by a clock that is behind", () => {
  const at = "2026-01-01T12:00:00.000Z";
  const pause = { kind: "pause", at, operator: "ops", isPaused: true } as const;
  const resume = { ...pause, at: timeAfter(pause, Date.parse(at) - 60_000), isPaused: false };
  const outputs = [JSON.stringify(resume), `{"kind": "pau\n${JSON.stringify(pause)}`];
  expect(newestRecords(outputs)).toEqual({ pause: resume });
});

it.each([
  ["pulumi up --yes --target urn", true],
  ["pulumi up -yt urn", true],
  ["pulumi up --exclude=urn", true],
  ["pulumi up --yes --stack test -stest --target-dependents", false],
])("%s leaves resources out: %s", (line, isPartial) => {
  expect(readEngineCommand(line.split(" "), {}).selection !== undefined).toBe(isPartial);
});

it.each([
  [undefined, undefined],
  ["{}", undefined],
  ['{"enabled": false, "maxPerDay": 1}', undefined],
  ["true", 3],
  ['{"maxPerDay": 1}', 1],
])("p2p:repair %s allows %s repairs a day", (text, maxPerDay) => {
  const get = (name: string) => (name === "repair" ? text : undefined);
  const { settings, mistakes } = readSettings({ names: ["repair"], get });
  expect([settings.repair?.maxPerDay, mistakes]).toEqual([maxPerDay, []]);
});
