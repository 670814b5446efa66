import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitForLogin } from "../../lab/hosts/boot";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

const CONTAINERS = ["c1", "c2"];
const FOLDER = "/workspace/.ringrift-p2p";

onLab("containers that share a volume", () => {
  const folder = mkdtempSync(join(tmpdir(), "volume-"));
  let fleet: LabFleet;

  beforeAll(async () => {
    const files = smallLab(folder, {
      hosts: ["h1", ...CONTAINERS],
      voters: ["h1"],
      volumes: CONTAINERS,
      isVolumeShared: true,
    });
    fleet = await LabFleet.up({ ...files, hasPassphrase: true });
    await fleet.stopQuickly(["h1", ...CONTAINERS]);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  const settled = async (): Promise<number | null> =>
    (await fleet.pulumi("preview", "--expect-no-changes")).code;
  /** A container's own folder on the volume. */
  const folderOf = (host: string): Promise<string> =>
    fleet.on(host, `dirname $(grep -lx ${host} $(find ${FOLDER} -name containers))`);
  const keyOf = (host: string): Promise<string> =>
    fleet.on(host, "cat /etc/ssh/ssh_host_ed25519_key.pub");

  it("keeps the host keys of each container there, and changes nothing on machines", async () => {
    // The real CLI continues with the embedded engine's state.
    await fleet.onEmbedded(() => fleet.mustUp());
    for (const host of CONTAINERS) {
      const own = await folderOf(host);
      const kept = await fleet.on(host, `cat ${own}/ssh/ssh_host_ed25519_key.pub`);
      expect(kept).toBe(await keyOf(host));
      const modes = `stat -c '%a %U' ${own}/ssh ${own}/ssh/ssh_host_ed25519_key`;
      expect(await fleet.on(host, modes)).toBe("700 root\n600 root");
      expect(await fleet.on(host, "grep -c 'ringrift-p2p host keys >>>' /root/onstart.sh")).toBe(
        "1",
      );
    }
    expect(await fleet.on("h1", `ls -d ${FOLDER} 2>/dev/null || true`)).toBe("");
    expect(await settled()).toBe(0);
  });

  it("shows in preview that keys are no longer kept there, and repairs only that", async () => {
    const own = await folderOf("c2");
    await fleet.on("c2", `rm ${own}/ssh/ssh_host_ed25519_key`);
    const preview = await fleet.pulumi("preview");
    expect(preview.stdout).toContain(`another set is kept → kept in ${own}`);
    expect(await fleet.mustUp()).toMatch(/Resources:\n\s+~ 1 updated\n/);
    expect(await settled()).toBe(0);
  });

  it("recognizes a container with a new disk, and converges it", async () => {
    const before = await Promise.all(CONTAINERS.map(keyOf));
    await Promise.all(CONTAINERS.map((host) => fleet.lab.recreate(host)));
    // The login succeeds only if the host key matches the pinned one.
    for (const host of CONTAINERS) await waitForLogin(fleet.lab, fleet.lab.machine(host));
    expect(await Promise.all(CONTAINERS.map(keyOf))).toEqual(before);
    expect(await fleet.on("c2", "ls -d /opt/ringrift-p2p 2>/dev/null || true")).toBe("");
    await fleet.stopQuickly(CONTAINERS);
    await fleet.mustUp();
    const times = await fleet.startTimes(CONTAINERS);
    expect(CONTAINERS.filter((host) => times[host] === null)).toEqual([]);
    expect(await settled()).toBe(0);
  });

  it("removes the container's own data, and keeps that of the other", async () => {
    const before = await keyOf("c2");
    const own = await folderOf("c2");
    fleet.edit(["hosts", "c2", "status"], "retired");
    await fleet.mustUp();
    expect(await fleet.on("c2", `ls -d ${own}/ssh 2>/dev/null || true`)).toBe("");
    const kept = await fleet.on("c1", `cat ${await folderOf("c1")}/ssh/ssh_host_ed25519_key.pub`);
    expect(kept).toBe(await keyOf("c1"));
    expect(await settled()).toBe(0);
    expect(await fleet.on("c2", "cat /root/onstart.sh")).toBe(`#!/bin/bash
# What the renter of this container wants started with it.
[ -x ${FOLDER}/start ] && ${FOLDER}/start`);
    expect(await keyOf("c2")).toBe(before);
  });
});
