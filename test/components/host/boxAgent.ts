/** The agent in a box, driven as a run drives it. */

import { basename } from "node:path";
import { agentDir } from "../../../components/host/agent";
import { comparePrepare, type Drift, factsRequest } from "../../../components/host/compare";
import { type Facts } from "../../../components/host/facts";
import {
  packContent,
  phaseText,
  probeScript,
  type RemoteScript,
  stageScript,
} from "../../../components/host/remoteText";
import {
  renderAbsent,
  renderActivate,
  type RenderOptions,
  renderPrepare,
} from "../../../components/host/render";
import { parseVerdict, type Verdict } from "../../../components/host/verdict";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { describeUnless } from "../../skip";
import { Box } from "./box";
import { planOf } from "./plans";
import { parseFacts } from "./strictFacts";

const INVENTORY = "hosts:\n  c2: {}\n";

/** A `describe` that is skipped, by name, without a box or one of the folders, which it gets in /opt. */
export function describeInBox(
  title: string,
  folders: Readonly<Record<string, string | null>>,
  body: (host: () => BoxAgent) => void,
): void {
  const missing = Object.keys(folders).find((name) => folders[name] === null);
  const obstacle = Box.obstacle() ?? (missing && `needs ${missing}`);
  describeUnless(obstacle ?? null)(title, () => {
    let agent: BoxAgent;
    beforeEach(async () => {
      const shared = Object.values(folders).flatMap((folder) => folder ?? []);
      const mounts = Object.fromEntries(shared.map((one) => [`/opt/${basename(one)}`, one]));
      agent = new BoxAgent(await Box.create(mounts));
    });
    afterEach(() => agent.box.destroy());
    body(() => agent);
  });
}

export class BoxAgent {
  plan: DeployHostPlan = planOf({
    name: "c2",
    connection: { ...planOf().connection, user: "root" },
    supervisor: "own",
    home: "/root",
    aiServicePath: "/srv/ringrift/ai-service",
    listen: "127.0.0.1",
    environment: {},
    voterHosts: {},
  });
  options: RenderOptions = {
    inventory: INVENTORY,
    clusterToken: null,
    index: { kind: "wheelhouse", path: "/tmp/wheels" },
  };

  constructor(readonly box: Box) {}

  sh(script: string): string {
    return this.box.sh(`set -e\n${script}`).trim();
  }

  /** Makes the daemon's user one who is not root. */
  logInAs(user: string): void {
    this.sh(`useradd -m ${user}; chown -R ${user} /srv/ringrift`);
    this.plan = { ...this.plan, connection: { ...this.plan.connection, user } };
  }

  stage(aptMirror: string | null = null): Verdict {
    const { files } = renderPrepare(this.plan, this.options);
    const contents = files.map(({ digest }) => [digest, packContent(INVENTORY)] as const);
    return this.verdict(stageScript(Object.fromEntries(contents), aptMirror));
  }

  prepare(): Verdict {
    this.stage();
    const stdin = JSON.stringify(renderPrepare(this.plan, this.options));
    return this.verdict({ command: phaseText("prepare"), stdin });
  }

  leave(): Verdict {
    const stdin = JSON.stringify(renderAbsent(this.plan.name));
    return this.verdict({ command: phaseText("activate"), stdin });
  }

  facts(): Facts {
    const prepare = renderPrepare(this.plan, this.options);
    const request = factsRequest(prepare, renderActivate(this.plan, this.options), null);
    // The usual time limit is too short for a busy machine.
    const output = this.box.exec(probeScript(request, 120));
    const result = parseFacts(output.replace(/^(?!\{).*\n?/gm, ""));
    if (!result.ok) throw new Error(result.error);
    return result.value;
  }

  /** The error of `prepare`, and what a second run would have to do. */
  converge(): { error: string | undefined; drift: Drift[] } {
    const { error } = this.prepare();
    return { error, drift: comparePrepare(renderPrepare(this.plan, this.options), this.facts()) };
  }

  /** Calls one of the agent's functions. @returns its error; empty if it succeeds */
  call(module: string, call: string): string {
    this.stage();
    const script = `import agent.${module}
from agent import journal
try: agent.${module}.${call}; print("\\nerror:")
except journal.Failed as error: print("\\nerror:%s" % error)`;
    const output = this.box.sh(`cd ${agentDir()}; python3 -B -`, script);
    return output.slice(output.lastIndexOf("\nerror:") + 7).trim();
  }

  private verdict(script: RemoteScript): Verdict {
    const result = parseVerdict(this.box.exec(script));
    if (!result.ok) throw new Error(result.error);
    return result.value;
  }
}

export const SETTLED = { error: undefined, drift: [] };
