import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import {
  asOver,
  FIRST,
  firingAlerts,
  hasReportedEveryEnd,
  isQuiet,
  PSUTIL,
  SECOND,
  startMonitored,
} from "./monitoredFleet";
import {
  CLOCK_FAST,
  CLOCK_RIGHT,
  cut,
  DIRECT,
  EVERY_PATH,
  FOLDER,
  HURRY,
  ISOLATE,
  JOIN,
  LOOK,
  MEND,
  setLeader,
} from "./monitoringFaults";
import { HOSTS as ALL_HOSTS, monitoringLab, MONITORS, withReceiver } from "./monitoringLab";
import { type Message, type Receiver } from "./receiver";

// Many faults are injected at once, each on its own host, to share the waiting time. Delays of minutes are shortened on
// the monitors (HURRY): promtool's tests (test/lab/monitoring) cover the rules' real delays.

jest.setTimeout(1_800_000);

/** These tests need no bare container. */
const HOSTS = ALL_HOSTS.filter((host) => host !== "c2");

onLab("monitoring of a fleet with faults", () => {
  let fleet: LabFleet;
  let receiver: Receiver;
  const folder = mkdtempSync(join(tmpdir(), "monitoring-lab-"));

  /** The `fleet` command, run on this machine in the lab's network. */
  const command = async (...args: string[]) => {
    const argv = [process.execPath, join(projectRoot(), "bin/fleet.js"), ...args];
    const { stdout, stderr } = await fleet.lab.exec(argv, { cwd: folder });
    return stdout || stderr;
  };
  const onEach = (hosts: readonly string[], line: string) =>
    Promise.all(hosts.map((host) => fleet.on(host, line)));
  /** Whether a monitor's Alertmanager knows that its Prometheus does not answer. */
  const isBlind = async (host: string) => {
    const url = "http://127.0.0.1:9093/api/v2/alerts?filter=alertname%3DPrometheusSilent";
    return (await fleet.on(host, `curl -s -m 20 '${url}'`)).includes("PrometheusSilent");
  };
  const areQuiet = async () => (await isQuiet(fleet, FIRST)) && (await isQuiet(fleet, SECOND));

  /** Waits for each of the messages. @returns all messages received until then, except those about `left` */
  const heard = async (wanted: readonly string[], from: number, left = /^$/) => {
    const told = () => receiver.told("/slack", from).filter(({ title }) => !left.test(title));
    const titles = () => told().map((message) => message.title);
    await until(() => wanted.every((one) => titles().includes(one)), 1_200_000, 500);
    return told();
  };
  const expectOnce = (told: readonly Message[], wanted: readonly string[], speaker: string) => {
    expect(told.map((message) => message.title).sort()).toEqual([...wanted].sort());
    const address = fleet.lab.machine(speaker).address;
    expect(new Set(told.map((message) => message.from))).toEqual(new Set([address]));
  };

  beforeAll(async () => {
    fleet = await monitoringLab(folder, ["cloudflare"], HOSTS);
    receiver = await withReceiver(fleet);
    await startMonitored(fleet, receiver, HOSTS);
    expect(await until(areQuiet, 300_000, 2_000)).toBe(true);
  });

  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  /** The shortened delays are reported as manual changes too, until the next `up`. */
  const CHANGED = ["1 × Drift at aws", "1 × Drift at hetzner"];
  /** A host that is cut off has lost two paths, and may be told of in two messages. */
  const PATHS = /PathLost/;
  const FAULTS = [
    "1 × ClockOff at aws",
    "1 × CutOff at nebius",
    "1 × DaemonCrashLoop at nebius",
    "1 × DaemonHung at nebius",
    "1 × DaemonNotRunning at aws",
    "1 × DiskNearlyFull at nebius",
    "1 × Drift at nebius",
    "1 × ExporterDown at vast",
    "1 × QuorumMarginZero",
    "1 × SeveralLeaders",
    "1 × StorageFails at nebius",
  ];

  it("tells of every fault once, with its reason, and once when it is over", async () => {
    const from = receiver.messages.length;
    await onEach(MONITORS, `${HURRY}; ${LOOK}`);
    await Promise.all([fleet.on("h3", CLOCK_FAST), fleet.on("h6", setLeader(true))]);
    await fleet.lab.break("h4", "daemon-missing-module");
    await fleet.on("h4", LOOK);
    await fleet.on("h3", "systemctl stop ringrift-p2p-node");
    await fleet.on("h5", "systemctl kill -s STOP ringrift-p2p-node");
    await fleet.lab.break("h5", "disk-full");
    await fleet.on("h5", LOOK);
    await fleet.on("h6", cut(EVERY_PATH));
    await fleet.on("c1", "supervisorctl stop ringrift-p2p-exporter");
    const all = [...CHANGED, ...FAULTS];
    const told = await heard(all, from, PATHS);
    expectOnce(told, all, FIRST);
    const texts = new Map(told.map((message) => [message.title, message.text]));
    expect(texts.get("1 × DaemonCrashLoop at nebius")).toMatch(
      /^• h4: daemon started \d+ times in 5 min, .*No module named 'psutil'\n.*#daemoncrashloop$/,
    );
    expect(texts.get("1 × SeveralLeaders")).toContain("h1 h6 lead at the same time");
    expect(texts.get("1 × ClockOff at aws")).toMatch(/h3: the clock is off by [45](\.\d+)?s/);
    for (const name of ["alertmanager", "prometheus", "rules"])
      expect(texts.get("1 × Drift at hetzner")).toContain(`${FOLDER}/${name}.yml`);
    expect(
      receiver
        .told("/discord", from)
        .map((message) => message.title)
        .filter((one) => !PATHS.test(one))
        .sort(),
    ).toEqual([...all].sort());

    const page = join(folder, "page.html");
    const table = await command("status", "--html", page, fleet.lab.inventory);
    for (const text of [table, readFileSync(page, "utf8").replaceAll("&#39;", "'")])
      expect(text).toMatch(/h4\b[^]*CRASHED[^]*No\s+module\s+named\s+'psutil'/);

    await fleet.lab.heal("h4");
    await fleet.lab.heal("h5");
    await fleet.on("h3", `systemctl start ringrift-p2p-node; ${CLOCK_RIGHT}`);
    await fleet.on("h5", `systemctl kill -s CONT ringrift-p2p-node; ${LOOK}`);
    await fleet.on("h6", `${MEND}; ${setLeader(false)}`);
    await fleet.on("c1", "supervisorctl start ringrift-p2p-exporter");
    const over = FAULTS.map(asOver);
    expectOnce(await heard([...all, ...over], from, PATHS), [...all, ...over], FIRST);
    expect(receiver.told("/slack", from).at(-1)?.text).toMatch(
      /, (over after about|the alert lasted) (\d+m)?\d+s\n/,
    );
  });

  it("still says everything once when the monitor that speaks is gone", async () => {
    const GONE = [
      "1 × DaemonNotRunning at aws",
      "1 × DaemonNotRunning at hetzner",
      "1 × OtherMonitorDown",
      "1 × ProviderDown at nebius",
      "1 × QuorumLost",
      "2 × ServiceNotReady at hetzner",
    ];
    const inventory = ["--file", fleet.lab.inventory];
    const silenced = await command("silence", "vast", "1h", "it moves", ...inventory);
    expect(silenced).toMatch(/provider=vast .* it moves/);
    const from = receiver.messages.length;
    // The exporter is stopped first, because it might see one service stopped and the other still running.
    await fleet.on(
      FIRST,
      `systemctl stop ringrift-p2p-exporter
      systemctl stop ringrift-p2p-prometheus ringrift-p2p-alertmanager; systemctl start ringrift-p2p-exporter`,
    );
    await onEach([FIRST, "h3"], "systemctl stop ringrift-p2p-node");
    for (const host of ["h4", "h5", "h6", "c1"]) await fleet.lab.break(host, "cut");
    // The second monitor repeats all active alerts when it takes over.
    const all = [...CHANGED, ...GONE];
    expectOnce(await heard(all, from), all, SECOND);
    // Dependent alerts are active but inhibited.
    expect(await firingAlerts(fleet, SECOND)).toContain("NodeDown");
    for (const host of ["h4", "h5", "h6", "c1"]) await fleet.lab.heal(host);
    await onEach([FIRST, "h3"], "systemctl start ringrift-p2p-node");
    // The monitor and its services recover together, and then the first monitor sends the messages itself.
    const over = GONE.filter((one) => !/Monitor|Service/.test(one)).map(asOver);
    expectOnce(await heard([...all, ...over], from), [...all, ...over], SECOND);
    await fleet.mustUp();
    const told = await heard(["OK: OtherMonitorDown"], from);
    expect(told.map((message) => message.title)).toContain("OK: OtherMonitorDown");
    await command("silence", "vast", "--end", ...inventory);
    expect(await command("silence", ...inventory)).not.toContain("it moves");
    expect(await command("status", "--history", "h4", fleet.lab.inventory)).toMatch(
      /NOT HEALTHY +ModuleNotFoundError: No module named\s+'psutil'/,
    );
  });

  it("warns before something fails, and when a monitor has lost its Prometheus", async () => {
    const tokenFor = async (accessDuration: string) => {
      const settings = fleet.config<object>("p2p:cloudflare");
      fleet.configure("p2p:cloudflare", { ...settings, accessDuration });
      await fleet.mustUp();
    };
    const EARLY = [
      "1 × OneFailureFromCutOff at nebius",
      "1 × OtherMonitorDown",
      "1 × PathLost at nebius",
      "1 × SecretExpires",
      "1 × ServiceNotReady at aws",
    ];
    await tokenFor("120h");
    await onEach(MONITORS, LOOK);
    await until(areQuiet, 300_000, 2_000);
    // Earlier alerts may still get their endings. Muted ones do so at least 90 s after the exporter's restart.
    await until(() => hasReportedEveryEnd(receiver), 240_000, 500);
    const from = receiver.messages.length;
    await onEach(MONITORS, `${HURRY}; ${LOOK}`);
    await fleet.on("h6", cut(DIRECT));
    await fleet.on(SECOND, `systemctl stop ringrift-p2p-prometheus; ${LOOK}`);
    // Alertmanager was reloaded while the drift of the shortened delays ended, and does not repeat it for hours.
    const drift = /Drift/;
    expectOnce(await heard(EARLY, from, drift), EARLY, FIRST);
    // Its own Alertmanager knows, and says nothing, because the other monitor does.
    expect(await until(() => isBlind(SECOND), 120_000, 1_000)).toBe(true);

    await fleet.on("h6", MEND);
    await fleet.on(SECOND, `systemctl start ringrift-p2p-prometheus; ${LOOK}`);
    expect(await until(async () => !(await isBlind(SECOND)), 120_000, 1_000)).toBe(true);
    await tokenFor("8760h");
    await onEach(MONITORS, LOOK);
    const all = [...EARLY, ...EARLY.map(asOver)];
    expectOnce(await heard(all, from, drift), all, FIRST);
  });

  it("tells of a host that is down, a daemon without peers or a package, and of no leader", async () => {
    const LAST = [
      "1 × DaemonIsolated at nebius",
      "1 × DaemonMissingModule at vast",
      "1 × NodeDown at nebius",
      "1 × NoLeader",
    ];
    const from = receiver.messages.length;
    // The crash loop, which the first test covers, would inhibit the alert about the module for some ten minutes.
    const noCrashLoop = `sed -i '/expr: increase(p2p_daemon_starts_total/s/> 2.5/> 999/' ${FOLDER}/rules.yml`;
    await onEach(MONITORS, `${noCrashLoop}; ${HURRY}; ${LOOK}`);
    await fleet.lab.break("c1", "daemon-missing-module");
    await fleet.lab.break("h5", "cut");
    await fleet.on("h6", ISOLATE);
    await fleet.on(FIRST, setLeader(false));
    const told = await heard(LAST, from);
    expect(told.map(({ title }) => title)).toEqual(expect.arrayContaining(LAST));
    expect(told.find(({ title }) => title.includes("MissingModule"))?.text).toMatch(PSUTIL);

    await fleet.on(FIRST, setLeader(true));
    await fleet.on("h6", JOIN);
    await fleet.lab.heal("h5");
    await fleet.lab.heal("c1");
    await fleet.on("c1", "supervisorctl restart ringrift-p2p-node");
    const over = LAST.map(asOver);
    const titles = (await heard(over, from)).map(({ title }) => title);
    expect(titles).toEqual(expect.arrayContaining(over));
  });

  it("tells that the scheduled preview finds changes, and when it finds none", async () => {
    const from = receiver.messages.length;
    // Also a manual change that the preview finds.
    await onEach(MONITORS, HURRY);
    const drift = await fleet.command("ci", "drift", "--stack", "lab");
    expect(drift).toMatchObject({ code: 7, stderr: expect.not.stringMatching(/^fleet:/m) });
    const name = /^1 × PreviewDrift/;
    const told = await receiver.heard("/slack", name, 600, from);
    expect(told?.text).toMatch(/2 hosts/);
    await fleet.mustUp();
    expect((await fleet.command("ci", "drift", "--stack", "lab")).code).toBe(0);
    const over = await receiver.heard("/slack", /^OK: PreviewDrift/, 600, from);
    expect(over?.text).toMatch(/, the alert lasted /);
    const titles = receiver.told("/slack", from).map(({ title }) => title);
    expect(titles.filter((title) => name.test(title))).toHaveLength(1);
  });
});
