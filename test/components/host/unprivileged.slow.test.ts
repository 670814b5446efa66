import { readFileSync } from "node:fs";
import { join } from "node:path";
import { exporterProgram } from "../../../components/features/monitoring/exporter";
import { exporterPart } from "../../../components/features/monitoring/part";
import { agentDir } from "../../../components/host/agent";
import { comparePrepare, factsRequest } from "../../../components/host/compare";
import { sha256 } from "../../../components/host/digest";
import { EMPTY_PART } from "../../../components/host/hostPart";
import { VENV_PYTHON } from "../../../components/host/names";
import {
  packContent,
  type Phase,
  phaseText,
  probeScript,
  stageScript,
} from "../../../components/host/remoteText";
import { renderActivate, renderPrepare, type RenderOptions } from "../../../components/host/render";
import { type HostPart } from "../../../components/host/spec";
import { separateLogins, type SettingLogin } from "../../../components/host/urlCredentials";
import { parseVerdict, type Verdict } from "../../../components/host/verdict";
import { describeUnless } from "../../skip";
import { Box } from "./box";
import { planOf } from "./plans";
import { parseFacts } from "./strictFacts";

// The tests end on their own; this limit only allows for a busy machine.
jest.setTimeout(900_000);

const obstacle = Box.obstacle();
const PASSWORD = "planted-p@ss/w#rd";
const SERVER = `http://deploy:${encodeURIComponent(PASSWORD)}@127.0.0.1:8000`;
const TOOL = "#!/bin/sh\n";

/** A user whose venv, checkout and pip's configuration tell when root runs them, and a private server. */
const SETUP = String.raw`set -e
useradd -m alice; chmod 777 /tmp
mkdir -p /srv/private/simple /srv/private/repo; cd /srv/private
for wheel in /tmp/wheels/*.whl; do
  name=$(basename $wheel | cut -d- -f1 | tr A-Z_ a-z-); mkdir -p simple/$name; cp $wheel simple/$name
done
printf '${TOOL}' > tool
cd repo; cp -r /srv/ringrift/ai-service .; git init -q
git add -A; git -c user.name=a -c user.email=a@example.org commit -qm one; git update-server-info
setsid python3 /tmp/server.py > /dev/null 2>&1 < /dev/null &
runuser -u alice -- sh -ec '
cd; python3 -m venv --without-pip venv
printf "#!/bin/sh\nid -u >> /tmp/ran-as\n" > tell; chmod +x tell
echo "import os; print(os.getuid(), file=open(\"/tmp/ran-as\", \"a\"), flush=True)" > $(echo venv/lib/*/site-packages)/tell.pth
git config --global credential.helper store
touch /tmp/ran-as'
chmod 666 /tmp/ran-as; chown root /tmp/ran-as
mkdir -p /var/log/ringrift-p2p; cat > /var/log/ringrift-p2p/agent.log
until curl -s http://127.0.0.1:8000 > /dev/null; do sleep 0.2; done`;

const plan = planOf({
  name: "c2",
  connection: { ...planOf().connection, user: "alice" },
  interpreter: { ...planOf().interpreter, path: "/home/alice/venv/bin/python" },
  supervisor: "own",
  home: "/home/alice",
  aiServicePath: "/home/alice/ringrift/ai-service",
  listen: "127.0.0.1",
  environment: {},
  voterHosts: {},
});

describeUnless(obstacle)(`a host whose daemon is not root's, with private addresses`, () => {
  let box: Box;
  let options: RenderOptions;
  let logins: readonly SettingLogin[];

  beforeAll(async () => {
    box = await Box.create();
    box.sh(
      "cat > /tmp/server.py",
      readFileSync(join(__dirname, "fixtures/privateServer.py"), "utf8"),
    );
    box.sh("cat > /srv/private.login", `deploy:${PASSWORD}`);
    box.sh(SETUP, `$ git fetch ${SERVER}/repo/.git, by an earlier agent\n`);
    const given = separateLogins({
      source: {
        repository: `${SERVER}/repo/.git`,
        commit: box.sh("git -C /srv/private/repo rev-parse HEAD").trim(),
      },
      packageIndex: { kind: "index", url: `${SERVER}/simple` },
      mirror: SERVER,
      aptMirror: `${SERVER}/debian`,
      requirements: {
        list: [`aiohttp_socks @ ${SERVER}/simple/aiohttp-socks/aiohttp_socks-1.0-py3-none-any.whl`],
      },
    });
    const source = { url: `${given.mirror}/tool`, sha256: sha256(TOOL), member: null };
    const part: HostPart = {
      ...EMPTY_PART,
      tools: [{ name: "tool", version: "1", sources: { x86_64: source, aarch64: source } }],
      services: [
        {
          name: "broker",
          user: "alice",
          argv: ["/bin/sleep", "9999"],
          environment: {},
          tools: [],
          files: [],
          secrets: {},
          readySeconds: 240,
          cutsOff: false,
          ready: { argv: [VENV_PYTHON, "-IBc", "pass"] },
        },
      ],
    };
    const parts = [part, exporterPart({ kind: "forwarder", ownPort: 8778 }, {}, "alice")];
    logins = given.logins ?? [];
    options = {
      ...given,
      index: given.packageIndex,
      parts,
      inventory: null,
      clusterToken: null,
      deadlineSeconds: 240,
    };
    box.exec(stageScript({ [sha256(exporterProgram())]: packContent(exporterProgram()) }));
  });
  afterAll(() => box.destroy());

  function run(phase: Phase, spec: object): Verdict {
    const result = parseVerdict(
      box.exec({ command: phaseText(phase), stdin: JSON.stringify(spec) }),
    );
    if (!result.ok) throw new Error(result.error);
    return result.value;
  }

  it("says that a wrong password was refused, without the password", () => {
    const wrong = logins.map((login) => ({ ...login, password: "planted-wrong" }));
    const verdict = run("prepare", { ...renderPrepare(plan, options), logins: wrong });
    expect(verdict.error).toMatch(/^source: .*Authentication failed/);
    expect(JSON.stringify(verdict)).not.toContain("planted");
  });

  it("gets its checkout, packages and tools, and runs", () => {
    const [prepare, activate] = [renderPrepare(plan, options), renderActivate(plan, options)];
    expect(JSON.stringify([prepare, activate])).not.toContain("planted");
    expect(run("prepare", { ...prepare, logins }).error).toBeUndefined();
    box.sh(
      "runuser -u alice -- sh -ec 'cd ~/ringrift; git config core.fsmonitor ~/tell; git config filter.x.clean ~/tell\\;cat; mkdir -p .git/info; echo \"* filter=x\" > .git/info/attributes; touch ai-service/scripts/*.py'",
    );
    expect(run("activate", activate).error).toBeUndefined();
    const facts = parseFacts(box.exec(probeScript(factsRequest(prepare, activate, null))));
    expect(facts.ok && comparePrepare(prepare, facts.value)).toEqual([]);
    box.sh(
      "for i in $(seq 200); do [ -s /run/ringrift-p2p/metrics.prom ] && exit; sleep 0.3; done; false",
    );
  });

  it("gives apt the mirror's login", () => {
    const script = `import json, sys
from agent.system import logins, packages, shell
logins.use(json.load(sys.stdin))
shell.run(["apt-get", *packages.apt_options("http://127.0.0.1:8000/debian"), "update"])
logins.forget()`;
    box.sh(`cd ${agentDir()}; python3 -Bc '${script}'`, JSON.stringify(logins));
    expect(box.sh("grep /debian/dists/ /tmp/seen")).toContain("served ");
  });

  it("has the password on no command line and in no file, also not in an earlier agent's log", () => {
    expect(box.sh("grep -c 'pip install' /tmp/seen")).not.toBe("0\n");
    const places = "/tmp/seen /opt/ringrift-p2p /var/log/ringrift-p2p /etc/ringrift /home/alice";
    expect(box.sh(`grep -rlE 'planted-(p|wrong)' ${places}; true`)).toBe("");
    expect(box.sh("head -1 /var/log/ringrift-p2p/agent.log")).toContain("http://****@127.0.0.1");
  });

  it("ran the user's files only as that user", () => {
    expect(box.sh("sort -u /tmp/ran-as")).toBe(box.sh("id -u alice"));
  });

  it("leaves the user nothing of ours to write but its compiled modules", () => {
    const writable = box.sh(
      "runuser -u alice -- find /opt/ringrift-p2p ! -type l -writable -prune 2> /dev/null; true",
    );
    expect(writable).toBe("/opt/ringrift-p2p/cache/pycache\n");
  });
});
