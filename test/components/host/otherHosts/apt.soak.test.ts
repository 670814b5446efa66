/** The real apt and dpkg, in the states in which providers' images have them. */

import { mirrorWithLogin } from "../../../../components/host/installPython";
import { stageScript } from "../../../../components/host/remoteText";
import { type BoxAgent, describeInBox } from "../boxAgent";

const SOURCES = "/etc/apt/sources.list.d";
const INTERRUPT = "touch /var/lib/dpkg/updates/0001";
const DEAD_SOURCE = `echo deb http://127.0.0.1:9/cuda ./ > ${SOURCES}/cuda.list`;

/** Leaves dpkg without packages, and apt with one source. Its python3 only brings the link. */
const REPOSITORY = `
rm -rf /etc/apt/sources.list ${SOURCES}/* /etc/apt/apt.conf.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
: > /var/lib/dpkg/status; mkdir /srv/debs; cd /srv/debs
package() {
  mkdir -p /tmp/$1/DEBIAN
  printf "Package: $1\\nVersion: 1\\nArchitecture: all\\nMaintainer: t\\n$3Description: t\\n" > /tmp/$1/DEBIAN/control
  printf '#!/bin/sh\\n%s\\n' "$2" > /tmp/$1/DEBIAN/postinst; chmod 755 /tmp/$1/DEBIAN/postinst
  dpkg-deb -Znone -b /tmp/$1 $1.deb
  { cat /tmp/$1/DEBIAN/control; printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' $1.deb $(stat -c %s $1.deb) $(sha256sum $1.deb | cut -c-64); } >> Packages
}
package tool; package driver "exit 3"; package needy "" "Depends: nothing\\n"; package rival "" "Conflicts: tool\\n"
package python3 "cp -P /tmp/link /usr/bin/python3"; cp -P /usr/bin/python3 /tmp/link
echo "deb [trusted=yes] file:/srv/debs ./" > ${SOURCES}/debian.list`;

/** Makes the host an Ubuntu, and the packages a mirror of it that has only this suite. It lacks `universe` if they are in `main`. */
const ubuntuMirror = (suite: string, component: string): string => `
rm ${SOURCES}/debian.list /etc/os-release; printf 'ID=ubuntu\\nVERSION_CODENAME=noble\\n' > /etc/os-release
echo 'Acquire::AllowInsecureRepositories true; APT::Get::AllowUnauthenticated true;' > /etc/apt/apt.conf.d/unsigned
lists() { folder=/srv/debs/dists/${suite}/$1/binary-$(dpkg --print-architecture); mkdir -p $folder; cat > $folder/Packages; }
lists main < /dev/null; lists ${component} < /srv/debs/Packages`;
const PLACES = [
  ["noble", "universe"],
  ["noble-updates", "universe"],
  ["noble-security", "universe"],
  ["noble", "main"],
];

const PRIVATE_MIRROR = `import base64, os, http.server as http
class Private(http.SimpleHTTPRequestHandler):
    def do_GET(self):
        is_known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"me:a b%41@$&").decode()
        super().do_GET() if is_known else self.send_error(401)
server = http.HTTPServer(("127.0.0.1", 8000), Private)
os.fork() or server.serve_forever()`;

describe("a host with", () => {
  describeInBox("a package manager in a bad state", {}, (host) => {
    beforeEach(() => host().sh(REPOSITORY));
    const install = (agent: BoxAgent, name: string) =>
      agent.call("system.packages", `install(["${name}"])`);

    it.each([
      ["an interrupted dpkg and a dead source", `${INTERRUPT}; ${DEAD_SOURCE}`],
      ["a malformed source", `echo "<html>404</html>" > ${SOURCES}/cuda.list`],
      [
        "a source that is listed with two keys",
        `for key in a b; do echo "deb [signed-by=/$key.gpg] http://127.0.0.1:9/x ./" > ${SOURCES}/$key.list; done`,
      ],
      [
        "damaged lists",
        `${DEAD_SOURCE}; echo "<html>: portal" > /var/lib/apt/lists/127.0.0.1:9_cuda_._Packages`,
      ],
      ["another package that cannot be configured", "! dpkg -i /srv/debs/driver.deb"],
      [
        "an update that is running",
        `python3 -c "
import fcntl, os, time
lock = open('/var/lib/apt/lists/lock', 'w')
os.fork() and os._exit(0)
fcntl.lockf(lock, fcntl.LOCK_EX); time.sleep(4)" >/dev/null 2>&1`,
      ],
    ])("installs despite %s, and leaves the sources alone", (_name, fault) => {
      const sources = () => host().sh(`tail -n +1 ${SOURCES}/*`);
      host().sh(fault);
      const before = sources();
      expect(install(host(), "tool")).toBe("");
      expect(host().sh("dpkg -s tool")).toContain("install ok installed");
      expect(sources()).toBe(before);
    });

    it.each(PLACES)("installs from %s/%s of Ubuntu's mirror", (suite, component) => {
      host().sh(ubuntuMirror(suite, component));
      expect(host().call("system.packages", `install(["tool"], "file:/srv/debs")`)).toBe("");
      expect(host().sh("dpkg -s tool")).toContain("install ok installed");
    });

    it.each([
      ["driver", DEAD_SOURCE, /package driver .*exit status 3; repair that, then run dpkg/],
      ["nothing", DEAD_SOURCE, /no installation candidate; sources that could not .*:9\/cuda/],
      ["tool", "! dpkg -i /srv/debs/needy.deb", /needy : Depends: nothing.*--fix-broken install/],
      ["tool", "dpkg -i /srv/debs/rival.deb", /remove is disabled.*by hand/],
      ["tool", "echo nonsense > /etc/apt/sources.list", /sources\.list .*; correct that file/],
      ["tool", "rm /srv/debs/tool.deb", /Failed to fetch .*tool\.deb.*p2p:aptMirror/],
    ])("names what stops %s after `%s`", (name, fault, error) => {
      host().sh(fault);
      expect(install(host(), name)).toMatch(error);
    });

    describe("without Python", () => {
      beforeEach(() => host().sh("rm /usr/bin/python3"));

      it("tells systemd, and installs it despite an interrupted dpkg and a dead source", () => {
        host().sh(`${INTERRUPT}; ${DEAD_SOURCE}; mkdir -p /run/systemd/system`);
        expect(host().facts()).toMatchObject({ python: null, init: "systemd" });
        expect(host().stage()).toMatchObject({ ok: true });
      });

      it("takes a Python without its library for none", () => {
        host().sh(`printf '#!/bin/sh\\nexit 1\\n' > /usr/bin/python3; chmod 755 /usr/bin/python3`);
        expect(host().facts()).toMatchObject({ python: null, init: "none" });
        expect(host().stage()).toMatchObject({ ok: true });
      });

      it("names a malformed source, which p2p:aptMirror avoids", () => {
        host().sh(`echo '"nonsense' > ${SOURCES}/cuda.list`);
        expect(host().stage().error).toMatch(/could not be installed \(E: .*cuda\.list.*aptMirror/);
        expect(host().stage("deb [trusted=yes] file:/srv/debs ./")).toMatchObject({ ok: true });
      });

      it.each(PLACES)("gets it from %s/%s of Ubuntu's mirror", (suite, component) => {
        host().sh(ubuntuMirror(suite, component));
        expect(host().stage("file:/srv/debs")).toMatchObject({ ok: true });
      });

      it("logs in to p2p:aptMirror without the password on a command line", () => {
        host().sh(
          `rm ${SOURCES}/debian.list; cd /srv/debs; /usr/bin/$(readlink /tmp/link) -c '${PRIVATE_MIRROR}' >/dev/null 2>&1`,
        );
        const login = { setting: "aptMirror", address: "", user: "me", password: "a b%41@$&" };
        const mirror = mirrorWithLogin("deb [trusted=yes] http://127.0.0.1:8000 ./", [login]);
        expect(stageScript({}, mirror).command).not.toContain("127.0.0.1");
        expect(host().stage(mirror)).toMatchObject({ ok: true });
      });

      it("says so when no source has it", () => {
        host().sh(`rm ${SOURCES}/debian.list; ${DEAD_SOURCE}`);
        expect(host().stage().error).toContain("no source has python3, and apt-get update failed");
      });
    });
  });
});
