/** Packs a Python program of several modules into one file, which is installed atomically. */

import { IMPORT_HOOK, packPython } from "./packPython";

/**
 * Returns the code that installs the import hook and starts the program. The sources follow it, one JSON text per line.
 */
function header(title: string, entry: string): string {
  return `"""${title} as one file. Managed by p2p-fleet: edits are overwritten by the next run."""
import json, sys

with open(__file__, encoding="utf-8") as stream:
    sources = dict(json.loads(line[2:]) for line in stream if line.startswith("# ["))
hook = {}
exec(sources["${IMPORT_HOOK}"], hook)
hook["install"](sources, {})
from ${entry} import main
main(sys.argv[1:])
`;
}

/**
 * Returns a function that gives the packed file's text. It packs only once per process.
 * @param entry the module whose `main` gets the arguments, such as `forwarder.main`
 */
export function onePythonFile(title: string, entry: string): () => string {
  let text: string | undefined;
  const lines = () => packPython(entry).map((file) => `# ${JSON.stringify(file)}\n`);
  return () => (text ??= `${header(title, entry)}\n${lines().join("")}`);
}
