/** Network volumes, as bindfs imitates them. */

import { existsSync } from "node:fs";
import { textsOf } from "../../../../components/host/notes/note";
import { volumeWarnings } from "../../../../components/host/notes/volume";
import { fromDebian } from "../../../payload/otherPrograms";
import { describeInBox, SETTLED } from "../boxAgent";

const KEY = "/etc/ssh/ssh_host_ed25519_key";
const NEW_KEYS = `mkdir -p /etc/ssh; rm -f /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N "" -f ${KEY}`;
const bindfs = existsSync("/dev/fuse") ? fromDebian(["bindfs", "libfuse2"]) : null;

describeInBox("a volume", { "FUSE and bindfs": bindfs }, (host) => {
  /** The checkout is on the volume, and does not exist yet. */
  function mount(options: string): void {
    // With the daemon's packages in place, no time goes into pip.
    host().sh(`cd /tmp/wheels; rm pip-*
for wheel in *; do python3 -m zipfile -e $wheel /usr/lib/python3/dist-packages; done`);
    const commit = host().sh(`${NEW_KEYS}; mkdir -p /workspace /srv/volume; cd /srv/ringrift
git init -q; git add -A; git -c user.name=t -c user.email=t@example.org commit -qm x; git rev-parse HEAD
LD_LIBRARY_PATH=$(echo /opt/bindfs/lib/*-linux-gnu) /opt/bindfs/usr/bin/bindfs ${options} /srv/volume /workspace`);
    host().plan = { ...host().plan, aiServicePath: "/workspace/ringrift/ai-service" };
    host().options = { ...host().options, source: { repository: "/srv/ringrift", commit } };
  }

  it.each([
    ["keeps modes", "", false],
    ["shows every file as writable", "--perms=a+rwX", true],
    ["shows every file as executable, and another's", "--perms=a+rwx --force-user=54321", true],
    ["refuses chmod and chown", "--chmod-deny --chown-deny --create-with-perms=a+rwX", true],
    ["runs no programs", "--perms=a+rwX -o noexec", true],
  ])("that %s settles, and gives sshd keys that it accepts", (_name, options, isExposed) => {
    mount(options);
    const [script, key] = [host().sh("cat /root/onstart.sh"), host().sh(`cat ${KEY}`)];
    const { notes } = host().prepare();
    expect(host().converge()).toEqual(SETTLED);
    const facts = host().facts();
    expect(facts.source?.dirty).toBe(false);
    expect(textsOf(volumeWarnings(facts))).toHaveLength(isExposed ? 1 : 0);
    expect(notes).toEqual(textsOf(volumeWarnings(facts)));

    host().sh(`${NEW_KEYS}; /root/onstart.sh; ssh-keygen -y -f ${KEY}`);
    expect(host().sh(`stat -c '%a %U' ${KEY}; cat ${KEY}`)).toBe(`600 root\n${key}`);

    expect(host().leave().error).toBeUndefined();
    expect(host().sh("cat /root/onstart.sh; ls -A /workspace")).toBe(`${script}\nringrift`);
  });

  it("that keeps modes still shows a chmod as drift", () => {
    mount("");
    host().prepare();
    host().sh("chmod 666 /workspace/.ringrift-p2p/ssh/*_key");
    expect(host().facts().hostKeys?.fault).toBe("kept with other modes");
  });

  it("that ignores modes gets no secret", () => {
    mount("--perms=a+rwX");
    const secret = { path: "/workspace/token", content: "planted", digest: "1", owner: "root" };
    expect(host().call("phases.secrets_files", `write(${JSON.stringify(secret)})`)).toContain(
      "not safe",
    );
    expect(host().sh("ls /workspace")).toBe("");
  });
});
