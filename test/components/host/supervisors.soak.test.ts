import { compareActivate, comparePrepare, factsRequest } from "../../../components/host/compare";
import { type Facts } from "../../../components/host/facts";
import { LOG_DIR } from "../../../components/host/names";
import { logsText } from "../../../components/host/operatorText";
import { type Phase, phaseText } from "../../../components/host/remoteText";
import { probeScript, stageScript } from "../../../components/host/remoteText";
import { renderAbsent, renderActivate, renderPrepare } from "../../../components/host/render";
import { parseFacts, parseVerdict, type Verdict } from "../../../components/host/verdict";
import { describeUnless } from "../../skip";
import { Box } from "./box";
import { planOf } from "./plans";

// The agent in a container whose image runs a real supervisord, and changes under its running daemon.

jest.setTimeout(900_000);

const obstacle = Box.obstacle();

const FOLDER = "/srv/ringrift/ai-service";
const BASE = "/opt/ringrift-p2p";
const CONF = "/etc/image/supervisord.conf";
const PROGRAM = "/etc/image/conf.d/app-ringrift-p2p-node.ini";
const OWN_CONTROL = `${BASE}/root-venv/bin/python -m supervisor.supervisorctl -c ${BASE}/supervisor/supervisord.conf`;
const MINIMAL = `[supervisord]
logfile=/tmp/image.log
pidfile=/run/image.pid
[program:owners]
command=sleep 9999
`;
const SOCKET = `[unix_http_server]
file=/run/image.sock
[supervisorctl]
serverurl=unix:///run/image.sock
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
`;
const COMPLETE = `${MINIMAL}${SOCKET}[include]\nfiles = extra.ini\n  %(here)s/conf.d/app-*.ini\n`;

describeUnless(obstacle)("a container with a supervisord of its own", () => {
  let box: Box;
  const plan = planOf({
    name: "c1",
    connection: { ...planOf().connection, user: "worker" },
    supervisor: "supervisord",
    networking: "userspace",
    home: "/home/worker",
    aiServicePath: FOLDER,
    listen: "127.0.0.1",
    environment: {},
    voterHosts: {},
  });

  function run(phase: Phase, spec: object): Verdict {
    const stdin = JSON.stringify(spec);
    const result = parseVerdict(box.exec({ command: phaseText(phase), stdin }));
    if (!result.ok) throw new Error(result.error);
    return result.value;
  }
  function probe(takeover: boolean, init: Facts["init"]) {
    const index = { kind: "wheelhouse", path: "/tmp/wheels" } as const;
    const options = { inventory: null, clusterToken: null, index, init, takeover };
    const [prepare, activate] = [renderPrepare(plan, options), renderActivate(plan, options)];
    const result = parseFacts(box.exec(probeScript(factsRequest(prepare, activate, null))));
    if (!result.ok) throw new Error(result.error);
    return { facts: result.value, prepare, activate };
  }
  /** As the controller does: it asks again if the host has another supervisor than the plan says. */
  function look(takeover = false) {
    const first = probe(takeover, "supervisord");
    return first.facts.init === "supervisord" ? first : probe(takeover, first.facts.init);
  }
  function drift(): string[] {
    const { facts, prepare, activate } = look();
    const all = [...comparePrepare(prepare, facts), ...compareActivate(activate, facts)];
    return all.map(({ what, is }) => `${what}: ${is}`);
  }
  /** The first error; undefined if the host has converged. */
  function up(takeover = false): string | undefined {
    const { prepare, activate } = look(takeover);
    return run("prepare", prepare).error ?? run("activate", activate).error;
  }
  const converges = () => expect([up(), drift()]).toEqual([undefined, []]);
  const daemon = () => look().facts.port[0]?.pid;
  /** Waits until a daemon other than this one listens. */
  function nextDaemon(other?: number | null): number {
    for (let turn = 0; turn < 100; turn++) {
      const { port, service } = look().facts;
      const pid = port[0]?.pid;
      if (pid && pid !== other && service?.state === "running") return pid;
    }
    throw new Error("no daemon has started");
  }
  const parentOf = (pid: unknown) => box.sh(`ps -o args= -p $(ps -o ppid= -p ${Number(pid)})`);
  const pidOf = (command: string) =>
    box.sh(`for i in $(seq 600); do pgrep -fx '${command}' && exit 0; sleep 0.1; done; exit 1`);
  const control = (words: string) => box.sh(`supervisorctl -c ${CONF} ${words} || true`);
  const stopImage = () =>
    box.sh(`[ -e /run/image.pid ] || exit 0
pid=$(cat /run/image.pid); kill $pid; while ps -o stat= -p $pid | grep -qv Z; do sleep 0.1; done`);
  function startImage(text?: string): void {
    if (text !== undefined) box.sh(`cat > ${CONF}`, text);
    box.sh(`set -e; rm -f /run/image.pid; cd /etc; supervisord --configuration=image/supervisord.conf
timeout 60 sh -c 'until [ -s /run/image.pid ]; do sleep 0.1; done'`);
  }
  const waitForDaemon = () =>
    box.sh(`for i in $(seq 120); do
supervisorctl -c ${CONF} status ringrift-p2p-node | grep -q RUNNING && exit 0; sleep 0.5; done; exit 1`);

  beforeAll(async () => {
    box = await Box.create();
    box.sh(`set -e; useradd -m worker; mkdir -p /etc/image/conf.d /opt/image; cd ${FOLDER}
mkdir scripts/p2p; echo 'from . import gossip' > scripts/p2p/__init__.py; : > scripts/p2p/gossip.py
sed -i 's/^import yaml.*/&\\nimport p2p/' scripts/p2p_orchestrator.py; chown -R worker /srv/ringrift
python3 -m zipfile -e /tmp/wheels/supervisor-*.whl /opt/image
for name in supervisord supervisorctl; do
  printf '#!/usr/bin/python3\\nimport sys\\nsys.path.append("/opt/image")\\nfrom supervisor.%s import main\\nmain()\\n' $name > /usr/local/bin/$name
  chmod 755 /usr/local/bin/$name
done`);
    box.exec(stageScript());
  });
  afterAll(() => box.destroy());

  it.each([
    ["no include folder", MINIMAL + SOCKET],
    ["only named files", `${MINIMAL}${SOCKET}[include]\nfiles=/etc/image/one.conf\n`],
    ["no socket", `${MINIMAL}[include]\nfiles=conf.d/*.conf\n`],
    ["no RPC interface", COMPLETE.replace(/\[rpcinterface.*\n.*\n/, "")],
  ])("does not use one with %s", (_, text) => {
    stopImage();
    startImage(text);
    expect(look().facts).toMatchObject({ init: "none", error: null });
  });

  it("runs ours beside one with a minimal configuration", () => {
    stopImage();
    startImage(MINIMAL);
    const owners = pidOf("sleep 9999");
    converges();
    expect(parentOf(daemon())).toContain(`${BASE}/supervisor/supervisord.conf`);
    expect(box.sh(`cat ${CONF}; pgrep -fx 'sleep 9999'`)).toBe(MINIMAL + owners);
  });

  it("rewrites an earlier version's program in ours, which loads it at the next restart", () => {
    const ours = `${BASE}/supervisor/conf.d/ringrift-p2p-node.conf`;
    const { activate } = look();
    box.sh(`cat > ${ours}; rm ${LOG_DIR}/daemon.log ${LOG_DIR}-*`, activate.release.service);
    box.sh(`${OWN_CONTROL} update ringrift-p2p-node`);
    const pid = nextDaemon();
    expect(drift()).toEqual([`${ours}: depends on them`]);
    converges();
    // This is how supervisord rotates the log that it has loaded.
    box.sh(`cd ${LOG_DIR}; mv daemon.log daemon.log.1; echo rotated > daemon.log`);
    expect([drift(), daemon()]).toEqual([[], pid]);
    box.sh("rm -r /var/log/*");
    converges();
    expect(daemon()).toBe(pid);
    expect(run("activate", { ...activate, restart: true }).error).toBeUndefined();
    expect(drift()).toEqual([]);
  });

  it("brings a crashed daemon back under ours although /var/log was emptied", () => {
    const pid = daemon();
    box.sh(`rm -r /var/log/*; kill -9 ${pid}`);
    expect(box.sh(`ps -o user= -p ${nextDaemon(pid)}`).trim()).toBe("worker");
    expect(box.sh(logsText(5, false))).not.toBe("");
    converges();
  });

  it("says what it has refused, and keeps the daemon running", () => {
    stopImage();
    startImage(COMPLETE);
    const pid = daemon();
    box.sh("echo '[program:broken]' > /etc/image/extra.ini");
    expect(up()).toMatch(/refused `reread`: .*program:broken does not specify a command/);
    expect(daemon()).toBe(pid);
    box.sh("rm /etc/image/extra.ini");
  });

  it("moves the daemon to it once it can be used, and removes ours", () => {
    converges();
    expect(parentOf(daemon())).toContain("image/supervisord.conf");
    expect(box.sh(`ps -o user= -p ${daemon()}`).trim()).toBe("worker");
    expect(box.sh(`ls ${BASE}; cat /root/onstart.sh`)).not.toMatch(/^supervisor$|ringrift-p2p/m);
  });

  it("repairs an earlier version's program and score without a restart", () => {
    const pid = daemon();
    box.sh(
      `cat > ${PROGRAM}; echo 0 > /proc/${pid}/oom_score_adj`,
      look().activate.release.service,
    );
    expect(drift()).toEqual([`${PROGRAM}: depends on them`, "daemon oom_score_adj: 0"]);
    converges();
    expect([daemon(), box.sh(`cat /proc/${pid}/oom_score_adj`)]).toEqual([pid, "500\n"]);
  });

  it("gets its log folders back, and reopens its logs once it can read its settings", () => {
    const logged = `${COMPLETE.replace("/tmp/image.log", "/var/log/image/main.log")}[program:talks]
command=sh -c 'while sleep 0.1; do echo word; done'
stdout_logfile=/var/log/apps/%(program_name)s/out.log
`;
    stopImage();
    box.sh("mkdir -p /var/log/image /var/log/apps/talks");
    startImage(logged);
    const pids = () => [nextDaemon(), box.sh("ps -o pid= -p $(cat /run/image.pid)")];
    const before = pids();
    box.sh("rm -r /var/log/*");
    expect(() => box.sh(logsText(5, false))).toThrow("they were deleted");
    expect(drift()).toContain("log folders: supervisord lacks /var/log/apps/talks and 1 more");
    box.sh("echo '[program:broken]' > /etc/image/extra.ini");
    const error = up();
    expect(error).toMatch(/^logs: .*program:broken does not specify a command/);
    expect(error).not.toContain("restart the container");
    expect(drift()).toEqual([expect.stringMatching(/^logs: deleted while open/)]);
    box.sh("rm /etc/image/extra.ini");
    converges();
    box.sh("timeout 30 sh -c 'until grep -q word /var/log/apps/talks/out.log; do sleep 0.1; done'");
    box.sh("rm /var/log/image/main.log");
    expect(drift()).toEqual(["logs: deleted while open: /var/log/image/main.log"]);
    converges();
    expect([pids(), box.sh(`cat ${CONF}`)]).toEqual([before, logged]);
    box.sh(`cat > ${CONF}`, COMPLETE);
  });

  it("lets it start without our folders and our user", () => {
    stopImage();
    box.sh(`cp /etc/passwd /tmp/passwd; sed -i /^worker:/d /etc/passwd
rm -r /var/log/ringrift-p2p; mv ${BASE} /opt/away`);
    startImage();
    expect(control("status owners")).toMatch(/STARTING|RUNNING/);
    box.sh(`cp /tmp/passwd /etc/passwd; mv /opt/away ${BASE}`);
    waitForDaemon();
    converges();
    expect(box.sh(`cat /proc/${daemon()}/oom_score_adj`)).toBe("500\n");
  });

  it("puts the daemon back under it after it was killed and started again", () => {
    box.sh("kill -9 $(cat /run/image.pid) $(pgrep -fx 'sleep 9999')");
    startImage();
    expect(drift()).toContain("process: has outlived its supervisord");
    expect(drift().join()).not.toContain("blocked");
    converges();
    expect(parentOf(daemon())).toContain("image/supervisord.conf");
  });

  it.each([
    ["a deleted module", "rm scripts/p2p/gossip.py", /imports p2p.gossip, which is missing/],
    ["a syntax error", "echo 'def (' >> scripts/p2p/gossip.py", /gossip.py, line 1: /],
    ["a new import", "echo 'import scipi' >> scripts/p2p/gossip.py", /scipi, which is not inst/],
    ["a deleted script", "rm scripts/p2p_orchestrator.py", /orchestrator.py: No such file/],
    ["a closed folder", "chown root scripts; chmod 700 scripts", /Permission denied/],
  ])("names %s in the checkout as the reason why it could not start again", (_, change, reason) => {
    const pid = daemon();
    box.sh(`cd ${FOLDER}; cp -a scripts /tmp/scripts; ${change}`);
    const [seen, error] = [drift(), up()];
    box.sh(`cd ${FOLDER}; rm -r scripts; mv /tmp/scripts scripts`);
    expect(seen).toEqual([expect.stringMatching(/^sources and their imports: .*scripts/)]);
    expect(error).toMatch(reason);
    expect([drift(), daemon()]).toEqual([[], pid]);
  });

  it.each([
    ["a harmless edit", `echo '# note' >> ${FOLDER}/scripts/p2p/gossip.py`],
    [
      "a damaged package",
      `echo 'import gone' > $(${BASE}/venv/bin/python -Bc 'import yaml; print(yaml.__file__)')`,
    ],
    ["a venv without its configuration", `rm ${BASE}/venv/pyvenv.cfg`],
    ["a venv without its interpreter", `rm ${BASE}/venv/bin/python*`],
  ])("finds %s, and converges without a restart", (_, change) => {
    const pid = daemon();
    box.sh(change);
    expect(drift()).not.toEqual([]);
    converges();
    expect(daemon()).toBe(pid);
    box.sh(`${BASE}/venv/bin/python -Bc 'import sys, yaml; assert sys.prefix != sys.base_prefix'`);
  });

  it("runs ours when it was killed for good, and leaves no program in it", () => {
    box.sh("kill -9 $(cat /run/image.pid) $(pgrep -fx 'sleep 9999')");
    converges();
    expect(parentOf(daemon())).toContain(`${BASE}/supervisor/supervisord.conf`);
    expect(box.sh("ls /etc/image/conf.d")).toBe("");
  });

  const OLD = `[program:old]
command=sh /srv/p2p_keepalive.sh
autostart=true

[program:neighbour]
command=sleep 8888
[group:team]
programs=old,neighbour
`;

  it("takes over from an old program, and not from the others in its file and group", () => {
    box.sh("echo 'while :; do sleep 1; done' > /srv/p2p_keepalive.sh");
    box.sh(
      "cat > /srv/team.ini; chmod 640 /srv/team.ini; ln -s /srv/team.ini /etc/image/extra.ini",
      OLD,
    );
    startImage();
    const neighbour = pidOf("sleep 8888");
    expect(up(true)).toBeUndefined();
    expect(look().facts.competitors).toEqual([]);
    expect(box.sh("pgrep -fx 'sleep 8888'")).toBe(neighbour);
    expect(control("status team:old")).toContain("STOPPED");
    expect(control("reread")).toBe("team: changed\n");
  });

  it("leaves its files and programs as they were", () => {
    expect(run("activate", renderAbsent("c1"))).toMatchObject({ outcome: "absent" });
    expect(box.sh("cat /etc/image/extra.ini")).toBe(OLD);
    expect(box.sh("stat -c '%F %a' /etc/image/extra.ini /srv/team.ini")).toBe(
      "symbolic link 777\nregular file 640\n",
    );
    expect(box.sh("ls /etc/image/conf.d; ls /var/log | grep ringrift || true")).toBe("");
    expect(
      control("status")
        .match(/^\S+ +\S+/gm)
        ?.map((line) => line.split(/ +/)),
    ).toEqual([
      ["owners", "RUNNING"],
      ["team:neighbour", "RUNNING"],
      ["team:old", "RUNNING"],
    ]);
  });
});
