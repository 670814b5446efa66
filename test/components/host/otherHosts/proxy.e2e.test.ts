/** git and pip as the daemon's user, through a proxy with a login, to a server with another login. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { EMPTY_PART } from "../../../../components/host/hostPart";
import { phaseText } from "../../../../components/host/remoteText";
import { renderPrepare } from "../../../../components/host/render";
import { parseVerdict } from "../../../../components/host/verdict";
import { type BoxAgent, describeInBox } from "../boxAgent";

const SERVER = "http://private.test:8000";
const PROXY = "http://127.0.0.1:3128";
const PASSWORD = "planted-p@ss/w'rd";

const SETUP = `echo '127.0.0.1 private.test' >> /etc/hosts; chmod 1777 /tmp
mkdir -p /srv/private/simple; cd /srv/private
for wheel in /tmp/wheels/*.whl; do
  name=$(basename $wheel | cut -d- -f1 | tr A-Z_ a-z-); mkdir -p simple/$name; cp $wheel simple/$name
done
mv /srv/ringrift repo; mkdir /srv/ringrift; cd repo; git init -q
git add -A; git -c user.name=t -c user.email=t@example.org commit -qm one; git update-server-info
setsid python3 /tmp/server.py > /dev/null 2>&1 < /dev/null &
setsid python3 /tmp/proxy.py /tmp/login private.test > /tmp/proxy.log 2> /dev/null < /dev/null &
for port in 8000 3128; do until curl -s 127.0.0.1:$port > /dev/null; do sleep 0.1; done; done
git rev-parse HEAD`;

function prepare(host: BoxAgent, password: string): string | undefined {
  const proxy = { use: PROXY, setting: "p2p:proxy", noProxy: [] };
  const logins = [
    { setting: "proxy", address: PROXY, user: "team", password },
    ...Object.entries({ "source.repository": "repo/.git", packageIndex: "simple" }).map(
      ([setting, path]) => ({
        setting,
        address: `${SERVER}/${path}`,
        user: "deploy",
        password: "planted-token",
      }),
    ),
  ];
  const stdin = JSON.stringify({ ...renderPrepare(host.plan, host.options), proxy, logins });
  const result = parseVerdict(host.box.exec({ command: phaseText("prepare"), stdin }));
  if (!result.ok) throw new Error(result.error);
  return result.value.error;
}

describeInBox("a host behind a proxy", {}, (host) => {
  it("gets its checkout and packages through it, and keeps no password", () => {
    const agent = host();
    const files = { server: "../fixtures/privateServer.py", proxy: "../../../e2e/http_proxy.py" };
    for (const [name, path] of Object.entries(files))
      agent.box.sh(`cat > /tmp/${name}.py`, readFileSync(join(__dirname, path), "utf8"));
    agent.box.sh("cat > /tmp/login", `team:${PASSWORD}`);
    agent.box.sh("cat > /srv/private.login", "deploy:planted-token");
    const commit = agent.sh(SETUP);
    agent.logInAs("ubuntu");
    const service = {
      name: "broker",
      user: "ubuntu",
      argv: ["/bin/sleep", "9999"],
      environment: {},
      tools: [],
      files: [],
      secrets: {},
      ready: { argv: ["/bin/true"] },
      readySeconds: 240,
      cutsOff: false,
    };
    agent.options = {
      ...agent.options,
      source: { repository: `${SERVER}/repo/.git`, commit },
      index: { kind: "index", url: `${SERVER}/simple` },
      parts: [{ ...EMPTY_PART, services: [service] }],
    };
    agent.stage();

    expect(prepare(agent, "planted-wrong")).toMatch(/^source: .*refuses the login \(407\)/);
    expect(prepare(agent, PASSWORD)).toBeUndefined();

    expect(agent.facts().source?.commit).toBe(commit);
    const log = agent.sh("cat /tmp/proxy.log");
    expect(log).toContain(`GET ${SERVER}/repo/.git/objects/`);
    expect(log).toContain(`GET ${SERVER}/simple/psutil/`);
    const places = "/tmp/seen /opt/ringrift-p2p /var/log/ringrift-p2p /srv/ringrift /home/ubuntu";
    expect(agent.sh(`grep -rls planted- ${places} /proc/[0-9]*/environ || true`)).toBe("");
  }, 900_000);
});
