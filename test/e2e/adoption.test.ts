/** Adoption of a running fleet that was set up by hand. A takeover begins without forwarders. */

import { type LabFleet } from "./labFleet";
import { withSharedLab } from "./sharedLab";
import { voterChangeTests } from "./voterChange";

const CODE = "/root/ringrift/ai-service";
/** The unit that the daemon's own repository installs, with a peer that no longer exists. */
const OLD_UNIT = `[Unit]
Description=RingRift P2P
[Service]
WorkingDirectory=${CODE}
Environment=PYTHONPATH=${CODE} RINGRIFT_P2P_VOTERS=h1,h9
ExecStart=/usr/bin/python3 scripts/p2p_orchestrator.py --node-id h1 --port 8770 --no-zombie-check --peers 10.77.0.99:8770 --auth-token planted-token
Restart=always
[Install]
WantedBy=multi-user.target`;

/** The team's other services, by how they hang on an old unit. */
const DEPENDENTS = {
  "game-copier": "Requires=ringrift-p2p.service",
  "training-loop": "Wants=ringrift-p2p.service\nPartOf=ringrift-p2p.service",
  "model-copier": "BindsTo=ringrift-keepalive.service\nAfter=ringrift-keepalive.service",
};
const OTHERS = Object.keys(DEPENDENTS).join(" ");
const sleeper = (dependencies: string) =>
  `[Unit]\n${dependencies}\n[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target`;

/** A unit with our name that failed, and was deleted while systemd still knew it. */
const DELETED = `cd /etc/systemd/system
  printf '[Service]\\nExecStart=/bin/false\\n' > ringrift-p2p-node.service
  systemctl daemon-reload; systemctl start ringrift-p2p-node; sleep 0.5
  rm ringrift-p2p-node.service; systemctl daemon-reload
  systemctl show --value -p LoadState,ActiveState ringrift-p2p-node`;

const hosts = ["h1", "h2", "h4"];

withSharedLab("a running fleet", { hosts, voters: ["h1", "h2"], paths: false }, (lab) => {
  let fleet: LabFleet;

  beforeAll(async () => {
    fleet = lab();
    const unit = "/etc/systemd/system/ringrift-p2p.service";
    await fleet.on("h1", `printf '%s\\n' '${OLD_UNIT}' > ${unit}`);
    for (const [name, dependencies] of Object.entries({ ...DEPENDENTS, "ringrift-keepalive": "" }))
      await fleet.on("h1", `echo '${sleeper(dependencies)}' > /etc/systemd/system/${name}.service`);
    await fleet.on(
      "h1",
      `systemctl daemon-reload && systemctl enable --now ringrift-p2p ${OTHERS}`,
    );
    expect(await fleet.on("h2", DELETED)).toBe("not-found\nfailed");
    // The other endpoints require the token.
    await fleet.on(
      "h1",
      "curl -s --retry 300 --retry-connrefused --retry-delay 1 localhost:8770/health",
    );
  });

  it("keeps running, and the first preview shows what this program would change", async () => {
    const { stdout, stderr } = await fleet.pulumi("preview");
    const said = `${stdout}${stderr}`.replace(/\s+/g, " ");
    expect(said).toContain(
      "ringrift-p2p.service runs the daemon; p2p:takeover: true puts our service",
    );
    expect(said).toContain("--peers becomes 10.77.0.12:8770 (now 10.77.0.99:8770)");
    expect(said).toContain("RINGRIFT_P2P_VOTERS becomes h1,h2 (now h1,h9)");
    expect(said).not.toContain("planted-token");
    expect(said).toContain("after a takeover: game-copier.service, training-loop.service");
  });

  it("is taken over by `up`, and the old unit stays disabled", async () => {
    expect(await fleet.pulumi("config", "set", "p2p:takeover", "true")).toMatchObject({ code: 0 });
    const { stdout } = await fleet.pulumi("preview");
    expect(stdout).toContain("10.77.0.99:8770 → 10.77.0.12:8770");
    expect(stdout).toContain(
      "competes for the daemon → disabled, without stopping model-copier.service",
    );
    expect(stdout).not.toContain("planted-token");
    const processes = `systemctl show --value -p MainPID ${OTHERS}`;
    const before = await fleet.on("h1", processes);
    await fleet.mustUp();
    expect(await fleet.on("h1", processes)).toBe(before);
    // As at boot, when they start the units that they depend on.
    await fleet.on("h1", `systemctl stop ringrift-keepalive; systemctl restart ${OTHERS}`);
    expect(await fleet.on("h1", `systemctl is-active ${OTHERS}`)).toBe("active\nactive\nactive");
    expect(await fleet.on("h1", "systemctl show --value -p MainPID ringrift-keepalive")).toBe("0");
    const old = "systemctl is-enabled ringrift-p2p; systemctl is-active ringrift-p2p; true";
    expect(await fleet.on("h1", old)).toBe("disabled\ninactive");
    expect(await fleet.steps()).toEqual([]);
  });

  it("restarts no daemon when there is only a leftover to remove", async () => {
    const before = await fleet.startTimes(hosts);
    const cron = "/etc/cron.d/old-p2p";
    await fleet.on("h2", `echo '* * * * * root /srv/p2p_keepalive.sh' > ${cron}`);
    expect((await fleet.steps()).map(({ urn }) => urn.split("::").at(-1))).toEqual(["h2-activate"]);
    // A run cannot know in advance that it will restart nothing, and both voters are needed for the quorum.
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    await fleet.mustUp();
    expect(await fleet.on("h2", `cat ${cron}`)).toMatch(/^# p2p-fleet took over: /);
    expect(await fleet.startTimes(hosts)).toEqual(before);
  });

  describe("a change of voters", () => voterChangeTests(lab));

  it("gets its old units back when the hosts leave", async () => {
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    const units = "ringrift-p2p ringrift-keepalive";
    const shown = await fleet.on("h1", `systemctl show -p ActiveState,DropInPaths,Type ${units}`);
    expect(shown.split(/\s+/).sort()).toEqual(
      ["ActiveState=active", "DropInPaths=", "Type=simple"].flatMap((line) => [line, line]),
    );
  });
});
