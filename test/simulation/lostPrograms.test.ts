/** What runs say about the parts of the team's programs that our set-up turns off. */

import { renderText } from "../../components/fleet/report/text";
import { type Facts } from "../../components/host/facts";
import { withOldDaemons } from "./oldDaemons";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";
import { addMac, MAC, MAC_ENTRY } from "./walk/releases/team/mac";

withoutWaiting();

type Programs = NonNullable<Facts["programs"]>;

const STAGE = { ...NO_FORWARDERS, takeover: true, inventoryCopy: "whole" };
const NONE: Programs = { awsFolder: null, lost: [], needsSudo: true };
const OVERWRITES = "even with an older one";

let stack: SimulatedStack;

beforeEach(() => {
  stack = new SimulatedStack(["h1", "h2", "h3", "w1", "w2", "w3"]);
});

function report(programs: Record<string, Partial<Programs>>): void {
  const before = stack.hosts.moreFacts;
  stack.hosts.moreFacts = (name, facts) => ({
    ...before(name, facts),
    ...(programs[name] && { programs: { ...NONE, ...programs[name] } }),
  });
}

async function notes(pattern: RegExp, run = stack.preview()): Promise<string[]> {
  return ((await run).recap.notices ?? []).filter((text) => pattern.test(text));
}

describe("an aws that the daemon does not find", () => {
  it("gets one command for all hosts that need the same link, and changes nothing", async () => {
    await stack.up();
    const pip = { awsFolder: "~/.local/bin" } as const;
    report({ w1: pip, w2: pip, w3: { awsFolder: "/snap/bin", needsSudo: false } });
    const run = stack.up();
    const [ofPip, ofSnap, ...others] = await notes(/aws/, run);
    expect(ofPip).toMatch(
      /^w1, w2: .* `npx fleet exec --stack \S+ w1,w2 -- 'sudo ln -sf ~\/.local\/bin\/aws \/usr\/local\/bin\/aws'`$/,
    );
    expect(ofSnap).toMatch(/ `npx fleet ssh --stack \S+ w3 -- 'ln -sf \/snap\/bin\/aws \/usr/);
    expect([ofPip, ofSnap]).toEqual(Array(2).fill(expect.stringContaining(OVERWRITES)));
    // A command that is wrapped cannot be pasted.
    expect(renderText((await run).recap, 60)).toMatch(
      /older\s+one\.[^:]+w1,\s+w2:\n +npx fleet exec .* \/usr\/local\/bin\/aws'$/m,
    );
    expect([others, (await run).recap.light, stack.hosts.started]).toEqual([[], "green", []]);
  });

  it("is named on a Mac whose sudo needs a password", async () => {
    stack.edit(MAC, MAC_ENTRY);
    addMac(stack.hosts);
    report({ [MAC]: { awsFolder: "~/local/aws-cli" } });
    expect(await notes(/aws/)).toEqual([
      expect.stringContaining(
        "h1 -- 'sudo mkdir -p /usr/local/bin && sudo ln -sf ~/local/aws-cli/aws /usr/local/bin/aws'",
      ),
    ]);
  });

  it("is judged by the PATH that the run gives the daemon", async () => {
    const probe = jest.spyOn(stack.hosts, "probe");
    const ofLeader = async () => {
      probe.mockClear();
      await stack.preview();
      return probe.mock.calls[0]?.[0].find(({ name }) => name === "h1")?.request.daemonVariables;
    };
    const standIns = expect.stringContaining("/no-providers:") as unknown;
    expect(await ofLeader()).toMatchObject({ PATH: standIns, VAST_API_KEY: "" });
    stack.settings = { providerAccess: true };
    const path = (await ofLeader())?.["PATH"];
    expect(path).toContain(":/opt/ringrift-p2p/venv/bin:");
    expect(path).not.toContain("/no-providers:");
  });
});

describe("a takeover", () => {
  beforeEach(() => {
    stack.settings = STAGE;
    withOldDaemons(stack);
  });

  it("points to the manual's table once, before the first host changes", async () => {
    const table = /daemon\.md#what-changes-for-your-programs/;
    expect(await notes(table)).toHaveLength(1);
    expect(await notes(table, stack.up({ P2P_LIMIT: "w1" }))).toEqual([]);
    expect(await notes(table)).toEqual([]);
  });

  it("names the programs that only the old daemons find", async () => {
    const conda = { lost: ["/opt/conda/bin/aria2c", "/opt/conda/bin/aws"] };
    report({ w1: conda, w2: conda, w3: { lost: ["/nvm/npx"] } });
    const [ofConda, ofNvm] = await notes(/does not find the old one's/);
    expect(ofConda).toMatch(/^w1, w2: .* \/opt\/conda\/bin\/aria2c, \/opt\/conda\/bin\/aws; link/);
    expect([ofConda?.includes(OVERWRITES), ofNvm?.includes(OVERWRITES)]).toEqual([true, false]);
  });

  it.each([
    [{ allow: ["198.51.100.7"] }, true],
    [{ hosts: { h1: { allow: ["198.51.100.7"] } } }, true],
    [{ allow: [] }, false],
  ])("with the firewall %j warns of the forwarders: %s", async (firewall, warns) => {
    const warning = "cut off the callers in p2p:firewall.allow (198.51.100.7)";
    const says = async (run: ReturnType<SimulatedStack["up"]>) => {
      const said = (await run).said.replace(/\s+/g, " ");
      return [said.includes(warning), said.includes("cut off the callers")];
    };
    stack.settings = { ...STAGE, firewall };
    expect(await says(stack.preview())).toEqual([false, false]);
    // This run ends by printing the commands that turn the forwarders on.
    expect(await says(stack.up())).toEqual([warns, warns]);
    stack.settings = { takeover: true, firewall };
    expect(await says(stack.preview())).toEqual([warns, warns]);
    await stack.up();
    expect(await says(stack.preview())).toEqual([false, false]);
  });
});
