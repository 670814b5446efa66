/** The README's quick start and the tutorial's first chapter, with the installed package. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { LabDirectory } from "../../lab/fleet/labDirectory";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { until } from "../../lab/fleet/until";
import { commandsToRun } from "../docs/commandsToRun";
import { commandsOfMarkdown } from "../docs/documentedCommands";
import { installed, installPackage } from "../package/installed";
import { describeUnless } from "../skip";
import { smallLab } from "./smallLab";
import { chapter, HUBS, Tutorial } from "./tutorial";

const why = whyNoLab(machineFacts());

/** The lab's ID, which no other test uses. */
const ID = "packed";

/** Words of commands for a lab with additional services; they are tested last. */
const SERVICES: readonly string[] = ["tailnet", "cloudflare", "curl"];
/** Stands for the files of this test, with which its lab is booted first. */
const OTHER_FLEET = "--inventory";
/** Needs a team's own daemon; test/lab/fleet/checkout.test.ts covers the option. */
const OWN_DAEMON = "--checkout";

describeUnless(why)("fleet lab, installed", () => {
  const folder = mkdtempSync(join(tmpdir(), "installed-lab-"));
  const voters = ["h1", "h2"];
  const hosts = [...voters, "c1"];
  const lab = (name = "", ...args: string[]) =>
    installed(folder, "bin/fleet.js", [
      "lab",
      name,
      // `setup` prepares what all labs share, so it takes no ID.
      ...(name === "setup" ? [] : ["--id", ID]),
      ...args,
    ]);
  beforeAll(() => void installPackage(folder));
  afterAll(async () => {
    await lab("down");
    rmSync(folder, { recursive: true });
  });

  let files: readonly string[];

  it("boots hosts, converges them, and ends with the round from a container's game to a promoted model", async () => {
    const { inventory, machines } = smallLab(folder, { hosts, voters });
    files = ["--inventory", inventory, "--machines", machines];
    // The lab's own fleet has paths by default.
    const up = await lab("up", "--engine", "embedded", "--paths", ...files);
    expect(up).toMatchObject({ code: 0 });
    for (const host of hosts) expect(up.stdout).toMatch(new RegExp(`│ ${host} .* healthy `));

    const closing =
      /^Leader: h1,.*\nGame: the container c1 .* in (\S+)\.\nModel: the container c1 trained (\S+), .*\nSHA-256 on both: (\w{64})\nPromoted: (\S+) .*: h2, c1\.\n$/m;
    expect(up.stdout).toMatch(closing);
    const [, game = "", model = "", sha256 = "", promoted = ""] = closing.exec(up.stdout) ?? [];
    const file = `ringrift/ai-service/${model}`;
    const { stdout } = await lab("ssh", "h1", `sha256sum ${file}; head -n 1 ${file}`);
    expect(stdout).toContain(sha256);
    expect(stdout).toContain('"host": "c1"');

    expect(game).toMatch(/^data\/games\/synced\/c1\/.*\/games\.db$/);
    const read = `cd ringrift/ai-service; test -s ${game} && grep -ao '{"c1": 1}' data/training/square8_2p.npz && sha256sum data/training/square8_2p.npz`;
    const [games, data] = (await lab("ssh", "h1", read)).stdout.split(/\n| {2}/);
    expect(games).toBe('{"c1": 1}');
    expect(stdout).toContain(`"data_sha256": "${data}"`);
    const checkouts = { h2: "ringrift", c1: "/workspace/ringrift" };
    for (const [host, checkout] of Object.entries(checkouts))
      expect(
        (await lab("ssh", host, `sha256sum ${checkout}/ai-service/${promoted}`)).stdout,
      ).toContain(sha256);
  });

  it("takes the daemon's port without killing the forwarder, which has it at other addresses", async () => {
    const forwarder = async () =>
      (await lab("ssh", "c1", "ss -Hltnp 'sport = :8770 and not src 127.0.0.1'")).stdout.match(
        /pid=\d+/g,
      );
    const before = await forwarder();
    expect(before).not.toBeNull();
    expect(await lab("break", "c1", "port-taken")).toMatchObject({ code: 0 });
    expect((await lab("status")).stdout).toMatch(/│ c1 .* foreign /);
    expect(await forwarder()).toEqual(before);
    expect(await lab("heal", "c1")).toMatchObject({ code: 0 });
  });

  const [, shown = ""] = readFileSync(join(projectRoot(), "README.md"), "utf8").split(
    "\n## Quick start\n",
  );
  const quickStart = commandsOfMarkdown("README.md", shown.split("\n## ")[0] ?? "")
    .filter(
      ({ isWhole, words: [program, part] }) => isWhole && program === "fleet" && part === "lab",
    )
    .map(({ words }) => words);

  it("injects and heals faults, as the README shows", async () => {
    const names = quickStart.map(([, , name]) => name);
    expect(names).toEqual(expect.arrayContaining(["preview", "break", "status", "up", "down"]));
    for (const [, , ...words] of quickStart.filter((one) => !one.includes("down"))) {
      const { code, stdout, stderr } = await lab(...words);
      expect(code === 0 ? "" : `${words.join(" ")}: ${code}\n${stdout}${stderr}`).toBe("");
    }
  });

  const authority = new LabDirectory(ID).file("cloudflare/ca.pem");
  const names = { CA: authority, HOST: "h1", CMD: "true", "[CMD]": "true", FAULT: "unit-edited" };
  const isShown = new Set(quickStart.map((words) => words.join(" ")));
  const others = commandsToRun("fleet", "lab", names)
    .map((words) => [words.join(" "), words] as const)
    .filter(([text, words]) => !isShown.has(text) && !words.includes(OTHER_FLEET))
    // rehearsal.test.ts runs the rehearsal, which boots a lab of its own.
    .filter(([, words]) => !words.includes(OWN_DAEMON) && !words.includes("rehearse"));
  const needServices = ([, words]: (typeof others)[number]): boolean =>
    words.some((word) => SERVICES.includes(word));

  describe("as the manual shows", () => {
    it.each(others.filter((one) => !needServices(one) && !one[1].includes("--in-use")))(
      "accepts the documented %s",
      async (_, [, , ...words]) => expect(await lab(...words)).toMatchObject({ code: 0 }),
      // This builds the real CLI if it is missing.
      900_000,
    );

    it("stops them", async () => expect(await lab("down")).toMatchObject({ code: 0 }));

    it("boots a fleet that is in use, which needs a new lab", async () => {
      const { inventory, machines } = smallLab(folder, { hosts, voters });
      const up = await lab("up", "--in-use", "--inventory", inventory, "--machines", machines);
      expect(up).toMatchObject({ code: 0 });
      expect(up.stdout + up.stderr).toContain("docs/start/takeover.md");
      expect(await lab("down")).toMatchObject({ code: 0 });
    });

    it("adds a tailnet and Cloudflare, as the docs show", async () => {
      const commands = others.filter(needServices).map(([, [, , ...words]]) => words);
      const [tailnet = [], cloudflare = [], request = [], ...rest] = commands;
      expect([tailnet.at(-1), cloudflare.at(-1), request[2], rest]).toEqual([
        "tailnet",
        "cloudflare",
        "curl",
        [],
      ]);
      // test/e2e/tailnet.test.ts and tunnels.test.ts converge such labs.
      const boot = (words: readonly string[]) => lab(...words, "--no-converge", ...files);
      expect(await boot(tailnet)).toMatchObject({ code: 0 });
      expect(await lab("down")).toMatchObject({ code: 0 });
      expect(await boot(cloudflare)).toMatchObject({ code: 0 });
      expect(await lab(...request)).toMatchObject({ code: 0 });
      expect(await lab("down")).toMatchObject({ code: 0 });
    });

    describe("the tutorial", () => {
      const tutorial = new Tutorial(HUBS);
      beforeAll(() => tutorial.start(folder));
      afterAll(() => tutorial.down());

      it("leads from an ssh_config to three healthy hosts in five commands, without an edit", async () => {
        const { fleet, reader, firstCommit } = tutorial;
        const lines = chapter(1);
        const first = lines.slice(0, 5);
        await reader.paste(...first);
        expect(await tutorial.commitsOnHosts()).toEqual(HUBS.map(() => firstCommit));
        expect(await fleet.leadership(HUBS)).toEqual({ leaders: ["hub-1"], granted: true });
        const [status = "", why = ""] = lines.slice(5);
        expect(lines).toHaveLength(7);
        // Exit code 0: every node is healthy, with one leader.
        const isHealthy = async () => (await reader.run(status)).code === 0;
        expect(await until(isHealthy, 300_000, 5_000)).toBe(true);
        expect(await reader.paste(why)).toMatch(/hub-2.*HEALTHY/s);
      });
    });
  });
});
