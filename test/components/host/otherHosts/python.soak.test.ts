/** Pythons of other ages than the system's, and pip's configuration. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fromCondaForge } from "../../../payload/otherPrograms";
import { type BoxAgent, describeInBox, SETTLED } from "../boxAgent";

const WHERE = `/opt/ringrift-p2p/venv/bin/python -c 'import psutil; print(psutil.__file__)'`;

/** A wheel that ends as pip 23.0 does on Python 3.12: it starts, and cannot install. */
const OLD_SYSTEM_PIP = `mkdir /usr/share/python-wheels; cd /tmp; cp wheels/pip-*.whl old.whl
python3 -m zipfile -e old.whl old
sed -i '/^import errno/i import sys; assert sys.version_info < (3, 12), "no ImpImporter"' old/pip/_internal/commands/install.py
cd old; python3 -m zipfile -c /usr/share/python-wheels/pip-23.0.1-py3-none-any.whl *`;

/** An index of the box's wheels, as a folder. */
const INDEX = `cd /tmp/wheels; for wheel in *.whl; do
  name=$(echo \${wheel%%-*} | tr A-Z_ a-z-); mkdir -p /srv/simple/$name; cp $wheel /srv/simple/$name
  echo "<a href=\\"$wheel\\">$wheel</a>" > /srv/simple/$name/index.html
done`;

const python = (version: string) => fromCondaForge("python", version);

/** As uv makes it. */
function useVenv(host: BoxAgent, version: string): void {
  host.sh(`/opt/python-${version}/bin/python -m venv --without-pip /opt/project`);
  const interpreter = { ...host.plan.interpreter, path: "/opt/project/bin/python" };
  host.plan = { ...host.plan, interpreter };
}

describe("a host with", () => {
  for (const version of ["3.10", "3.14"]) {
    const folders = { [`micromamba for Python ${version}`]: python(version) };
    describeInBox(`a venv without pip on Python ${version}`, folders, (host) => {
      const installed = `/opt/ringrift-p2p/venv/lib/python${version}/site-packages/psutil.py`;
      beforeEach(() => {
        host().sh(OLD_SYSTEM_PIP);
        useVenv(host(), version);
      });

      it("gets its packages, also when the agent runs on that Python", () => {
        host().sh(`ln -sf /opt/python-${version}/bin/python /usr/local/bin/python3`);
        expect(host().converge()).toEqual(SETTLED);
        expect(host().sh(WHERE)).toBe(installed);
      });

      it("gets a pip from the host's index where it has no ensurepip", () => {
        host()
          .sh(`mount -t tmpfs none /opt/python-${version}/lib/python${version}/ensurepip; ${INDEX}
printf '[global]\\nindex-url = file:///srv/simple\\n' > /etc/pip.conf; rm -rf ~/.pip ~/.config/pip`);
        host().options = { ...host().options, index: { kind: "default" } };
        host().logInAs("ubuntu");
        expect(host().converge()).toEqual(SETTLED);
        expect(host().sh(WHERE)).toBe(installed);
      });
    });
  }

  const newest = { "micromamba for Python 3.14": python("3.14") };
  describeInBox("a system whose pip is installed, and has no wheel", newest, (host) => {
    it("downloads a pip for another Python", () => {
      useVenv(host(), "3.14");
      host().sh(`mount -t tmpfs none /opt/python-3.14/lib/python3.14/ensurepip; ${INDEX}
printf '[global]\\nindex-url = file:///srv/simple\\n' > /etc/pip.conf; rm -rf ~/.pip ~/.config/pip
python3 -m zipfile -e pip-*.whl /usr/lib/python3/dist-packages`);
      host().options = { ...host().options, index: { kind: "default" } };
      expect(host().converge()).toEqual(SETTLED);
    });
  });

  describeInBox("pip's configuration", {}, (host) => {
    it.each([
      [
        "root",
        "[global]\\ntarget = /srv/elsewhere\\nfind-links = /srv/other\\n[install]\\ndry-run = true",
      ],
      ["ubuntu", "[install]\\nuser = true\\nprefix = /srv/elsewhere\\nrequire_hashes = true"],
    ])("does not send %s's packages elsewhere: %s", (user, text) => {
      if (user !== "root") host().logInAs(user);
      host()
        .sh(`mkdir -p ~${user}/.config/pip /srv/other; touch /srv/other/psutil-9-py3-none-any.whl
printf '${text}\\n' | tee /etc/pip.conf > ~${user}/.config/pip/pip.conf`);
      const python = "/opt/ringrift-p2p/venv/bin/python";
      host().options = { ...host().options, requirements: { list: ["aiohttp_socks"] } };
      expect(host().converge()).toEqual(SETTLED);
      expect(host().sh(`${python} -c 'import aiohttp_socks as s; print(s.__file__)'`)).toMatch(
        /^\/opt\/ringrift-p2p\/venv\//,
      );
      expect(host().sh("ls /srv")).not.toContain("elsewhere");
    });
  });

  describeInBox("a required package that hides the image's", {}, (host) => {
    it("is among the files of the daemon's next start", () => {
      host().sh(`for wheel in $(ls /tmp/wheels/*.whl | grep -v /pip-); do
python3 -m zipfile -e $wheel /usr/lib/python3/dist-packages; done`);
      const script = readFileSync(join(__dirname, "../fixtures/makeWheels.py"), "utf8");
      host().box.sh("python3 - /tmp/wheels pydantic=pydantic=99.0", script);
      host().options = { ...host().options, requirements: { list: ["pydantic==99.0"] } };
      expect(host().converge()).toEqual(SETTLED);
      expect(host().sh("cat /opt/ringrift-p2p/state/built-on.json")).toMatch(
        /"\/opt\/ringrift-p2p\/venv\/[^"]*\/pydantic\.py"/,
      );
    });
  });
});
