/** A laptop and CI have to render the same stack alike, or each plans to undo what the other has written. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { fromCondaForge } from "../../payload/otherPrograms";
import { itUnless } from "../../skip";

/** This build has its own zlib and ICU. */
const otherNode = fromCondaForge("nodejs", "26");

function render(node: string, variables: NodeJS.ProcessEnv, ...words: string[]): object {
  const script = ["--require", "./bin/runtime/transpile.js", join(__dirname, "printStack.ts")];
  const printed = execFileSync(node, [...script, ...words], {
    cwd: projectRoot(),
    env: { ...process.env, LC_ALL: "en_US.UTF-8", TZ: "UTC", ...variables },
    encoding: "utf8",
    stdio: "pipe",
  });
  return JSON.parse(printed.slice(printed.lastIndexOf("\n"))) as object;
}

let usual: object;
beforeAll(() => void (usual = render(process.execPath, {})));

it("renders a stack alike with another zlib, locale and time zone", () => {
  expect(Object.keys(usual)).toContain("h1 /opt/ringrift-p2p/paths/guest-vast.json");
  const variables = { LC_ALL: "da_DK.UTF-8", TZ: "Pacific/Kiritimati" };
  expect(render(process.execPath, variables, "other-zlib")).toEqual(usual);
});

itUnless(otherNode === null && "needs micromamba")("renders it alike with another Node", () => {
  const variables = { LC_ALL: "cs_CZ.UTF-8", TZ: "America/Los_Angeles" };
  expect(render(join(otherNode ?? "", "bin/node"), variables)).toEqual(usual);
});
