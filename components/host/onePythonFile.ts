/** Packs a Python program of several modules into one file, which is installed atomically. */

import { readSource } from "./sources";

/** Loads the modules and starts the last one. Their sources follow, one JSON text per line. */
const LOADER = `"""@TITLE@ as one file. Managed by p2p-fleet: edits are overwritten by the next run."""
import json, sys, types

with open(__file__, encoding="utf-8") as stream:
    lines = stream.read().split("\\n# modules\\n", 1)[1].splitlines()
for line in lines:
    name, source = json.loads(line[2:])
    module = sys.modules[name] = types.ModuleType(name)
    exec(compile(source, name + ".py", "exec"), module.__dict__)
sys.modules["@LAST@"].main(sys.argv[1:])
`;

/** @param paths below payload/, in the order in which they are loaded: each imports only those before it */
export function onePythonFile(title: string, paths: readonly string[]): string {
  const modules = paths.map((path): [string, string] => [
    path.replace(/^.*\/|\.py$/g, ""),
    readSource(`payload/${path}`),
  ]);
  const last = modules.at(-1)?.[0] ?? "";
  const lines = modules.map((module) => `# ${JSON.stringify(module)}`);
  const loader = LOADER.replace("@TITLE@", title).replace("@LAST@", last);
  return [`${loader}\n# modules`, ...lines, ""].join("\n");
}
