/** The agent installs a broker's library, in a box. */

import { basename } from "node:path";
import { libraryTools } from "../../../../components/features/relay/libraries";
import { comparePrepare } from "../../../../components/host/compare";
import { sha256 } from "../../../../components/host/digest";
import { EMPTY_PART } from "../../../../components/host/hostPart";
import { toolPath, VENV_PYTHON } from "../../../../components/host/names";
import { renderPrepare } from "../../../../components/host/render";
import { type HostPart, type Tool } from "../../../../components/host/spec";
import { cachePaths } from "../../../../lab/fleet/cache";
import { describeInBox, SETTLED } from "../../host/boxAgent";
import { wheelsOf } from "../paths/wheels";

jest.setTimeout(300_000);

const PROGRAM = "/opt/ringrift-p2p/program";
const WHEEL = toolPath("pamqp.whl");

/** A file that stands for the forwarder's program, with the libraries that it needs. */
function part(text: string, tools: readonly Tool[]): HostPart {
  const file = { path: PROGRAM, text, digest: sha256(text), mode: "0644", owner: "root" };
  return { ...EMPTY_PART, tools, files: [file] };
}

let published: string;
beforeAll(async () => {
  const [path = ""] = await wheelsOf(["rabbitmq"]);
  published = `/opt/${basename(cachePaths().wheels)}/${basename(path)}`;
});

describeInBox("a broker's library", { wheels: cachePaths().wheels }, (agent) => {
  it("is installed before the program that needs it, beside the venv, and only while it is wanted", () => {
    const host = agent();
    const use = (one: HostPart) => (host.options = { ...host.options, parts: [one] });
    host.logInAs("team");
    use(part("old", []));
    expect(host.prepare().error).toBeUndefined();

    use(part("new", libraryTools("rabbitmq")));
    expect(host.prepare().error).toContain(
      "services stay as they are; add it: pip download --no-deps --dest /tmp/wheels pamqp==3.3.0",
    );
    host.sh(`cp ${published} /tmp/wheels; printf x >> /tmp/wheels/${basename(published)}`);
    expect(host.prepare().error).toMatch(/pamqp==3\.3\.0 has sha256 \w+, but the published one/);
    expect(host.sh(`cat ${PROGRAM}`)).toBe("old");

    host.sh(`cp ${published} /tmp/wheels`);
    expect(host.converge()).toEqual(SETTLED);
    expect(host.sh(`cmp ${published} ${WHEEL}; cat ${PROGRAM}`)).toBe("new");
    expect(() => host.sh(`${VENV_PYTHON} -c 'import pamqp'`)).toThrow(/No module named/);

    host.sh(`printf x >> ${WHEEL}`);
    expect(comparePrepare(renderPrepare(host.plan, host.options), host.facts())).toEqual([
      {
        kind: "tool",
        name: "pamqp.whl",
        isDamage: true,
        what: "pamqp.whl",
        want: "3.3.0",
        is: "its file was changed",
      },
    ]);
    expect(host.converge()).toEqual(SETTLED);

    use(part("new", []));
    expect(host.converge()).toEqual(SETTLED);
    expect(host.sh("find /opt/ringrift-p2p -name 'pamqp*'")).toBe("");
  });
});
