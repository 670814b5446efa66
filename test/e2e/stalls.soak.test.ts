import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { changeEveryHost } from "./trial";

// A frozen sshd is noticed only after 75 s without a keepalive.
jest.setTimeout(900_000);

const HOSTS = ["h1", "h2", "h4", "h5", "h6"];
const PORT = 2222;

/** Stage of the stall, how it is caused, and the expected message. Stages with sshd give lines of its configuration. */
const STAGES = [
  ["accept", "relay", /^unreachable: accepts connections but never speaks SSH/],
  ["banner", "relay", /^unreachable: stalled in the key exchange \(no answer within 10 s\)$/],
  ["kex", "relay", /^unreachable: stalled in the key exchange \(no answer within 10 s\)$/],
  [
    "login",
    "AuthorizedKeysFile none\nAuthorizedKeysCommand /usr/bin/sleep 900\nAuthorizedKeysCommandUser root",
    /^unreachable: stalled during the login \(no answer within 10 s\)$/,
  ],
  ["command", "ForceCommand sleep 900", /^degraded: logged in, but gave no answer within 10 s$/],
  [
    "words",
    "ForceCommand echo Closed for maintenance; sleep 900",
    /^degraded: logged in, but gave no answer within 10 s; it said: Closed for maintenance$/,
  ],
  [
    "user",
    // As in cloud-init's configuration.
    `ForceCommand echo 'Please login as the user "ubuntu" rather than the user "root".'; echo; sleep 10; exit 142`,
    /^degraded: logged in, but as the wrong user \(ssh_user\); it said: Please login as the user "ubuntu" rather than the user "root"\.$/,
  ],
  [
    "answer",
    `ForceCommand printf '{"at":"2026-'; sleep 900`,
    /^degraded: logged in, but gave no answer within 10 s$/,
  ],
] as const;

/** As `.bashrc`, this passes the requests on to the connection's agent, but kills the session's sshd at `activate`. */
const LOSE_SESSION = `case $BASH_EXECUTION_STRING in *" resident "*)
  exec < <(while IFS= read -r line; do
    case $line in activate*) kill -KILL $PPID; exit;; esac
    printf "%s\\n" "$line"
  done);;
esac`;

const NAMES = STAGES.map(([stage]) => `stalls-${stage}`);
const addressOf = (index: number): string => `10.77.0.${101 + index}`;

onLab("a stalling sshd", () => {
  const folder = mkdtempSync(join(tmpdir(), "stalls-"));
  let fleet: LabFleet;

  const inside = async (host: string, script: string): Promise<string> => {
    const { code, stdout, stderr } = await fleet.lab.inside(host, ["sh", "-ec", script]);
    if (code !== 0) throw new Error(`${host}: ${script}: ${stderr}`);
    return stdout.trim();
  };

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: ["h1"] }));
    await fleet.stopQuickly(HOSTS);
    const policy = ["p2p:policy.maxUnreachable", "90%"];
    expect(await fleet.pulumi("config", "set", "--path", ...policy)).toMatchObject({ code: 0 });
    await fleet.lab.inside("h6", ["sh", "-c", "cat > /root/relay.py"], {
      input: readFileSync(join(__dirname, "stalling_relay.py"), "utf8"),
    });
    // Each has its own address, because connections to hosts behind one gateway are made one after the other.
    for (const [index, [stage, how]] of STAGES.entries()) {
      const address = addressOf(index);
      const start = `systemd-run --quiet --collect --unit=stalls-${stage}`;
      const config = `ListenAddress ${address}:${PORT}\nPidFile none\nUsePAM no\nHostKey /etc/ssh/ssh_host_ed25519_key\n${how}\n`;
      await inside("h6", `ip address add ${address}/16 dev host0`);
      if (how === "relay") {
        await inside("h6", `${start} python3 /root/relay.py ${address} ${PORT} ${stage}`);
      } else {
        const file = `/root/stalls-${stage}.conf`;
        await fleet.lab.inside("h6", ["sh", "-c", `cat > ${file}`], { input: config });
        await inside("h6", `${start} /usr/sbin/sshd -D -f ${file}`);
      }
    }
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  const settled = async (): Promise<number | null> =>
    (await fleet.pulumi("preview", "--expect-no-changes")).code;

  it("is pending with the stage named, at every stage, and affects no other host", async () => {
    const entry = fleet.get(["hosts", "h6"]) as { toJSON(): object };
    NAMES.forEach((name, index) =>
      fleet.edit(["hosts", name], {
        ...entry.toJSON(),
        ssh_host: addressOf(index),
        p2p_public_host: addressOf(index),
        ssh_port: PORT,
      }),
    );
    const printed = await fleet.mustUp();
    const looked = Number(/probed 13 hosts in ([\d.]+) s/.exec(printed)?.[1]);
    process.stdout.write(`thirteen hosts, eight of which stall: probed in ${looked} s\n`);
    // The deadline is 10 s; the rest is a margin for a busy machine. Without a deadline it would take 900 s.
    expect(looked).toBeLessThan(60);
    const { debt, hosts } = (await fleet.outputs()) as {
      debt: Record<string, { why: string }>;
      hosts: Record<string, { state: string }>;
    };
    expect(Object.keys(debt).sort()).toEqual([...NAMES].sort());
    STAGES.forEach(([stage, , said]) => expect(debt[`stalls-${stage}`]?.why).toMatch(said));
    expect(HOSTS.map((host) => hosts[host]?.state)).toEqual(HOSTS.map(() => "healthy"));
    for (const name of NAMES) fleet.edit(["hosts", name], undefined);
    await fleet.mustUp();
    expect(await settled()).toBe(0);
  });

  it("fails one host when its session is lost, and updates the others within the policy", async () => {
    fleet.configure("p2p:policy", { maxFailed: 1 });
    await fleet.on("h2", `echo '${LOSE_SESSION}' > .bashrc`);
    const before = await fleet.startTimes(HOSTS);
    changeEveryHost(fleet);
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    expect(await fleet.mustUp()).toContain(
      "Fleet: yellow (1 of 4 workers failed, and a run tolerates 1)",
    );
    const after = await fleet.startTimes(HOSTS);
    // The change restarts every host but h6.
    expect(HOSTS.filter((host) => after[host] === before[host])).toEqual(["h2", "h6"]);
    await fleet.on("h2", "rm .bashrc");
    fleet.configure("p2p:policy", undefined);
    await fleet.mustUp();
  });

  it("does not block the end of a run when it stalls after the probe", async () => {
    // Leaves time to inject the fault: h2 is the canary, and h4 and h5 restart together beside the voter.
    for (const host of ["h2", "h4"])
      await inside(
        host,
        "for file in $(find / -xdev -path '*ai-service/.env.local'); do echo RINGRIFT_STANDIN_START_SECONDS=6 >> $file; done",
      );
    const before = await fleet.startTimes(HOSTS);
    changeEveryHost(fleet);
    // The only voter is restarted, which a run does not do by default.
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    const running = fleet.up();
    const isActivating = (host: string) => async (): Promise<boolean> =>
      (await inside(host, "pgrep -f 'agent/[0-9a-f]* activate' || true")) !== "";
    expect(await until(isActivating("h2"), 240_000, 200)).toBe(true);
    await fleet.lab.break("h5", "stalled-sshd");
    // Otherwise the run goes on over the login that it has kept.
    await inside("h5", "pkill -f '^sshd: (root|ubuntu)'");
    expect(await until(isActivating("h4"), 240_000, 200)).toBe(true);
    await inside("h4", "pkill -STOP -x sshd");
    const { code, stdout } = await running;
    expect(code).toBe(1);
    const { hosts } = (await fleet.outputs()) as { hosts: Record<string, { detail: string }> };
    expect(hosts["h5"]?.detail).toMatch(/^activate: .*accepts connections but never speaks SSH/);
    expect(hosts["h4"]?.detail).toMatch(/^activate: .*connection was lost: Keepalive timeout/);
    expect(stdout).toContain("Fleet: red");
    const after = await fleet.startTimes(HOSTS);
    expect(["h1", "h2"].filter((host) => after[host] === before[host])).toEqual([]);
    expect(after["h6"]).toBe(before["h6"]);
    await inside("h4", "pkill -CONT -x sshd");
    await fleet.lab.heal("h5");
    await fleet.mustUp();
    expect(await settled()).toBe(0);
  });
});
