/** A service through switches of code and packages, with the agent alone and our own supervisord. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { agentDir } from "../../../../components/host/agent";
import { compareActivate, factsRequest } from "../../../../components/host/compare";
import {
  type Phase,
  phaseText,
  probeScript,
  stageScript,
} from "../../../../components/host/remoteText";
import { parseFacts, parseVerdict, type Verdict } from "../../../../components/host/verdict";
import { describeUnless } from "../../../skip";
import { Box } from "../../host/box";
import { planOf } from "../../host/plans";
import { specsWith } from "./read";

jest.setTimeout(900_000);

const FOLDER = "/srv/checkout/ai-service";
const fixture = (name: string) =>
  readFileSync(join(__dirname, "../../host/fixtures", name), "utf8");

/** The service of each commit records its commit and its package's version. */
const REPOSITORY = `set -e
mv /srv/ringrift /srv/origin; cd /srv/origin; git init -q
commit() {
  echo $2 > ai-service/requirements.txt
  echo "import importlib.metadata as m, time; $3
open('running', 'w').write('$1 ' + m.version('tqdm')); time.sleep(1e6)" > ai-service/loop.py
  git add -A; git -c user.name=t -c user.email=t@example.org commit -qm $1; git tag $1
}
commit one tqdm==4.0 pass
commit two tqdm==5.0 pass
commit broken tqdm==4.0 "time.sleep(0.5); raise RuntimeError('planted')"`;

const LOOP = { command: "python loop.py", hosts: "all", startSeconds: 2 };
const obstacle = Box.obstacle();

describeUnless(obstacle)("a service on one host", () => {
  let box: Box;

  function specsOf(tag: string, services: object = { loop: LOOP }) {
    const plan = planOf({
      name: "c2",
      supervisor: "own",
      home: "/root",
      aiServicePath: FOLDER,
      connection: { ...planOf().connection, user: "root" },
      listen: "127.0.0.1",
      voterHosts: {},
    });
    const commit = box.sh(`git -C /srv/origin rev-parse ${tag}`).trim();
    return specsWith(plan, services, {
      index: { kind: "wheelhouse", path: "/tmp/wheels" },
      source: { repository: "file:///srv/origin", commit },
      requirements: { file: "requirements.txt" },
    });
  }

  function run(phase: Phase, spec: object): Verdict {
    const result = parseVerdict(
      box.exec({ command: phaseText(phase), stdin: JSON.stringify(spec) }),
    );
    if (!result.ok) throw new Error(result.error);
    return result.value;
  }

  function ship({ prepare, activate }: ReturnType<typeof specsOf>): Verdict {
    expect(run("prepare", prepare).error).toBeUndefined();
    return run("activate", activate);
  }

  function driftOf({ prepare, activate }: ReturnType<typeof specsOf>) {
    const result = parseFacts(box.exec(probeScript(factsRequest(prepare, activate, null), 120)));
    if (!result.ok) throw new Error(result.error);
    return compareActivate(activate, result.value);
  }

  /** What the service has recorded since the last call. */
  const started = (): string =>
    box.sh(`cd ${FOLDER}; for i in $(seq 600); do [ -s running ] && break; sleep 0.2; done
cat running; rm running`);

  beforeAll(async () => {
    box = await Box.create();
    box.sh("python3 - /tmp/wheels tqdm=tqdm=4.0 tqdm=tqdm=5.0", fixture("makeWheels.py"));
    box.sh("cat > /tmp/killAfter.py", fixture("killAfter.py"));
    box.sh("rm -rf /etc/environment /etc/profile.d /opt/conda /opt/venv /venv");
    box.sh(REPOSITORY);
    box.exec(stageScript());
  });
  afterAll(() => box.destroy());

  it("fails its host if it is new and does not start, and leaves the rest running", () => {
    const specs = specsOf("one", { loop: LOOP, typo: { ...LOOP, command: "python lop.py" } });
    expect(ship(specs)).toMatchObject({
      outcome: "failed",
      switched: true,
      error: expect.stringMatching(/^service typo: exited with status 2: .*can't open file/),
    });
    expect(started()).toBe("one 4.0");
    expect(driftOf(specs)).toMatchObject([
      { what: "p2p:services.typo", is: expect.stringMatching(/^crashed: .*can't open file/) },
    ]);
    expect(ship(specsOf("one")).ok).toBe(true);
    expect(driftOf(specsOf("one"))).toEqual([]);
  });

  it("takes the host back from a commit that breaks it", () => {
    expect(ship(specsOf("broken"))).toMatchObject({
      outcome: "rolled-back",
      error: "service loop: exited with status 1: RuntimeError: planted",
    });
    expect(started()).toBe("one 4.0");
  });

  it("comes back when the agent is killed in a switch", () => {
    const { prepare, activate } = specsOf("two");
    run("prepare", prepare);
    box.sh(
      `python3 -B /tmp/killAfter.py ${agentDir()} venv agent || true`,
      JSON.stringify(activate),
    );
    expect(started()).toBe("one 4.0");
  });

  it("restarts with new code and packages, and goes back with a rollback", () => {
    const specs = specsOf("two");
    expect(ship(specs).error).toBeUndefined();
    expect(started()).toBe("two 5.0");
    expect(run("rollback", { node: "c2", health: specs.activate.health }).error).toBeUndefined();
    expect(started()).toBe("one 4.0");
  });
});
