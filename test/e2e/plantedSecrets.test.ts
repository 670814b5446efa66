/** A different secret is planted in every kind of place, programs fail with them in their messages, and none gets out. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAB_ADDRESS } from "../../lab/fleet/network";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { monitoringLab, queryOn } from "./monitoringLab";
import { Receiver } from "./receiver";
import { findInFolder, findOnHost } from "./secretSearch";
import { oneLine } from "./servicesLab";

jest.setTimeout(1_800_000);

/** No pattern would recognize these, because they are ordinary words. */
const PLANTED = {
  everywhere: "planted-walnut-ferry",
  ofWorker: "planted-copper-meadow",
  clusterToken: "planted-harbour-violin-and-some-more-words",
  webhook: "planted-maple-lantern",
  indexLogin: "planted-velvet-anchor",
  indexToken: "planted-saffron-bridge",
  gitLogin: "planted-marble-thistle",
  gitToken: "planted-amber-orchard",
  sshPassword: "planted-pewter-canyon",
  serviceToken: "planted-willow-beacon",
  inventoryVariable: "planted-cobalt-heron",
};
/** h1 leads and monitors, and everything fails on the worker h4. */
const HOSTS = ["h1", "h4"];
/** Nothing listens there, so pip and git fail with the address. */
const CLOSED = `${LAB_ADDRESS}:9`;

/** This Python expression has what the worker's programs know. */
const KNOWN = `" ".join(__import__("os").environ[name] for name in ("ONE", "TWO", "BOARD_TOKEN"))`;
const MASKS = "[secret] [secret] [secret]";
const SERVICE = `import os, time
while not os.path.exists("crash"): time.sleep(0.5)
raise ValueError("the service got " + ${KNOWN})`;

onLab("planted secrets", () => {
  const folder = mkdtempSync(join(tmpdir(), "planted-"));
  let fleet: LabFleet;
  let receiver: Receiver;
  /** Has everything that commands have printed or written, and what the monitor has. */
  const shown: string[] = [];

  const show = async (...args: string[]): Promise<string> => {
    const { stdout, stderr } = await fleet.command(...args, "--stack", "lab");
    shown.push(stdout + stderr);
    return oneLine(stdout + stderr);
  };
  const setSecret = async (path: string, value: string): Promise<void> => {
    expect((await fleet.pulumi("config", "set", "--secret", "--path", path, value)).code).toBe(0);
  };
  const inCheckout = (script: string) =>
    fleet.on("h4", `cd ${String(fleet.get(["hosts", "h4", "ringrift_path"]))} && ${script}`);
  /** Runs Python on a host once its daemon knows the leader. `ask` sends a request to a daemon. */
  const askOn = (host: string, script: string) =>
    fleet.on(
      host,
      `python3 - <<'END'
import json, time, urllib.request as web
def ask(host, path, body=None):
    headers = {"Authorization": "Bearer ${PLANTED.clusterToken}", "Content-Type": "application/json"}
    request = web.Request(f"http://{host}:8770{path}", body and json.dumps(body).encode(), headers)
    return json.load(web.build_opener(web.ProxyHandler({})).open(request))
while ask("127.0.0.1", "/status?no_cache=true").get("leader_id") != "h1": time.sleep(1)
${script}
END`,
    );
  const hasMetric = (name: string, words: string) =>
    until(
      async () => JSON.stringify(await queryOn(fleet, "h1", name)).includes(words),
      300_000,
      2000,
    );

  beforeAll(async () => {
    fleet = await monitoringLab(folder, [], HOSTS);
    receiver = await Receiver.start(fleet.lab);
    fleet.environment["P2P_ALLOW_QUORUM_LOSS"] = "true";
    await fleet.stopQuickly(HOSTS);
    await fleet.setSecret("p2p:slackWebhook", receiver.url(`/slack/${PLANTED.webhook}`));
    await fleet.setSecret("p2p:clusterToken", PLANTED.clusterToken);
    await setSecret("p2p:secretEnv.ONE", PLANTED.everywhere);
    await setSecret("p2p:secretEnv.h4.TWO", PLANTED.ofWorker);
    fleet.edit(["hosts", "h1", "ssh_password"], PLANTED.sshPassword);
    fleet.edit(["hosts", "h1", "cloudflare_service_token_secret"], PLANTED.serviceToken);
    fleet.edit(["hosts", "h4", "p2p_env"], { BOARD_TOKEN: PLANTED.inventoryVariable });
    fleet.configure("p2p:services", {
      helper: { command: "python helper.py", hosts: "h4", startSeconds: 1 },
    });
    await inCheckout(`cat > helper.py <<'END'\n${SERVICE}\nEND`);
    await inCheckout("echo RINGRIFT_STANDIN_CLAIM_SECONDS=9999 | sudo tee -a .env.local");
    await fleet.mustUp();
  });

  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("are masked in the errors of a job and a service", async () => {
    await askOn("h1", `ask("127.0.0.1", "/work/add", {"work_type": "tournament", "config": {}})`);
    // The job is claimed and reported through the worker's forwarder, as its daemon would do it.
    const { everywhere, ofWorker, inventoryVariable, clusterToken } = PLANTED;
    const error = `the job got ${everywhere} ${ofWorker} ${inventoryVariable} ${clusterToken}`;
    await askOn(
      "h4",
      `leader = ask("127.0.0.1", "/status?no_cache=true")["peers"]["h1"]["host"]
job = ask(leader, "/work/claim?node_id=h4&capabilities=tournament")["work"]
ask(leader, "/work/fail", {"work_id": job["work_id"], "error": "${error}"})`,
    );
    await inCheckout("touch crash");
    expect(await hasMetric("p2p_team_service_error_info", "the service got")).toBe(true);
    expect(await hasMetric("p2p_queue_last_error_info", "the job got")).toBe(true);
    const json = await show("status", "--json");
    expect(json).toContain(`the job got ${MASKS} [secret]`);
    expect(json).toContain(`the service got ${MASKS}`);
  });

  it("are masked in the error of the daemon", async () => {
    const crash = `    raise ValueError("the daemon got " + ${KNOWN})`;
    await inCheckout(`sed -i 's/^    set_up_logging()$/${crash}/' scripts/p2p_orchestrator.py`);
    await fleet.killDaemon("h4");
    expect(await hasMetric("p2p_daemon_error_info", "the daemon got")).toBe(true);
    expect(await show("why", "h4")).toContain(`the daemon got ${MASKS}`);
    expect(await show("up", "--yes", "--skip-preview")).toContain(`the daemon got ${MASKS}`);
  });

  it("are masked in the errors of pip and git", async () => {
    const up = () => show("up", "--yes", "--skip-preview", "--limit", "h4");
    const { indexLogin, indexToken, gitLogin, gitToken } = PLANTED;
    await fleet.setSecret("p2p:packageIndex", `http://me:${indexLogin}@${CLOSED}/${indexToken}/`);
    fleet.configure("p2p:requirements", ["absent-package"]);
    expect(await up()).toMatch(/pip: .*absent-package/);
    fleet.configure("p2p:requirements", undefined);
    // The lab's folder is no checkout, so git would not be asked for the commit.
    await fleet.on("h4", "mv ~/ringrift ~/ringrift.old");
    fleet.configure("p2p:source", { commit: "a".repeat(40) });
    await setSecret(
      "p2p:source.repository",
      `http://me:${gitLogin}@${CLOSED}/${gitToken}/code.git`,
    );
    expect(await up()).toContain(`unable to access 'http://${CLOSED}/[secret]/code.git`);
  });

  it("are in no screen, JSON, page, comment, metric, alert or state", async () => {
    const [page, comment] = [join(folder, "page.html"), join(folder, "comment.md")];
    await show("status", "--full", "--html", page);
    await show("status", "--history", "h4", "--json");
    await show("why", "h4", "--json");
    await show("plan", "--json");
    await show("ci", "preview", "--output", comment);
    const isTold = () => JSON.stringify(receiver.messages).includes("the daemon got");
    expect(await until(isTold, 300_000, 1000)).toBe(true);
    const metrics = await queryOn(fleet, "h1", '{__name__=~"p2p.*|ALERTS"}');
    const alerts = receiver.messages.map(({ title, text }) => [title, text]);
    const files = [page, comment].map((file) => readFileSync(file, "utf8"));
    const stored = [await fleet.resources(), await fleet.outputs()];
    const all = [...shown, fleet.said, ...files, JSON.stringify([metrics, alerts, stored])];
    expect(all.join("\n").match(/.{0,200}planted-\w+-\w+/g)).toBeNull();
    for (const secret of Object.values(PLANTED))
      expect([secret, findInFolder(fleet.lab.directory.file("state"), secret)]).toEqual([
        secret,
        [],
      ]);
  });

  it.each([
    ["h1", ["sshPassword", "serviceToken", "ofWorker", "inventoryVariable", "gitLogin"]],
    ["h4", ["sshPassword", "serviceToken", "webhook", "indexLogin", "gitLogin"]],
  ] as const)("are not on %s if they are not meant for it", async (host, names) => {
    for (const name of names)
      expect([name, await findOnHost(fleet.lab, host, PLANTED[name])]).toEqual([name, []]);
  });
});
