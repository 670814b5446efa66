/** Compares the constants that exist in both Python and TypeScript. agentUnits.test.ts has the paths on a host. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CATEGORY_NAMES } from "../../components/features/copies/standbyCopy";
import { NOTES_FOLDER } from "../../components/features/repair/notes";
import { AWS_FOLDERS } from "../../components/host/facts/programs";
import { NO_TORCH } from "../../components/host/notes/jobs";
import { CAP_PERCENT, CLEAN_UP_PERCENT } from "../../components/ringrift/cleanUp";
import { PROVIDER_COMMANDS, PROVIDER_KEYS } from "../../components/ringrift/providers";

const root = join(__dirname, "../..");

/** Returns a value that its module does not export: the pattern's group in the source. */
function textIn(file: string, pattern: RegExp): string {
  const found = pattern.exec(readFileSync(join(root, "components", file), "utf8"))?.[1];
  if (found === undefined) throw new Error(`${file} does not match ${pattern}`);
  return found;
}

const jsonIn = (file: string, pattern: RegExp): unknown =>
  JSON.parse(textIn(file, pattern).replace(/(?<=\d)_/g, ""));

/** Maps a Python module, and an expression in it, to the value in TypeScript. */
const SHARED: Record<string, Record<string, unknown>> = {
  "agent.facts.programs": {
    AWS_FOLDERS,
    "{'aws': None, **PROVIDER_KEYS}": PROVIDER_COMMANDS,
    "':'.join(STAND_IN_FOLDERS).replace('~', '$HOME')": textIn(
      "features/credentials/providerAccess/standIn.sh",
      /folders=\$PATH:(.*):/,
    ),
  },
  "agent.facts.standby_coverage": { NAMES: CATEGORY_NAMES },
  "agent.phases.activate": { COMMAND_SECONDS: jsonIn("host/shell.ts", /COMMAND_SECONDS = (.*);/) },
  "agent.python.runtime": { NO_TORCH: NO_TORCH.text },
  "agent.release.provider_access": { API_KEYS: PROVIDER_KEYS },
  "agent.services.oom": {
    SERVICES: jsonIn("host/renderService.ts", /PROTECTED = (.*);/),
    "UNIT_LINE.strip()": jsonIn("host/renderService.ts", /PROTECTION = (.*);/),
  },
  "agent.system.host_keys": {
    EXPOSED: textIn("host/notes/volume.ts", /text: `(.*)`/).replace(/\$\{.*\}/, "%s"),
  },
  "agent.system.mounts": { EXEMPT: textIn("host/facts/storage.ts", /as a line to (\S+)/) },
  "agent.takeover.old_loops": { LOOP: textIn("host/notes/loop.ts", /LOOP = \/(.*)\/;/) },
  "copies.copy_space": { CAP_PERCENT, CLEAN_UP_PERCENT },
  "exporter.alert_endings": {
    GROUP_BY: jsonIn("features/monitoring/alertmanager.ts", /group_by: (.*),/),
    LATE_LABEL: { ending: jsonIn("features/monitoring/alertmanager.ts", /'ending!=(.*)'/) },
  },
  "exporter.repair_watch": { "NOTE.rpartition('/')[0]": NOTES_FOLDER },
  "forwarder.transfers.fatal_words": {
    "WORDS.pattern": textIn("ringrift/fatalWords.ts", /WORDS = \/(.*)\/g;/),
  },
  "forwarder.transfers.standby_report": {
    MAX_LENGTH: jsonIn("host/facts/network.ts", /copy: text\((\w+)\)/),
  },
  "forwarder.transfers.transfer_listing": {
    MAX_PATTERNS: jsonIn("fleet/settings/features/copies.ts", /MAX_PATTERNS = (.*);/),
    MAX_STARS: jsonIn("fleet/settings/features/copies.ts", /MAX_STARS = (.*);/),
  },
};

const EVALUATE = `
import importlib, json, sys
print(json.dumps({
    module: {one: eval(one, vars(importlib.import_module(module))) for one in expressions}
    for module, expressions in json.load(sys.stdin).items()
}))`;

it("has the same values in Python as in TypeScript", () => {
  const options = { cwd: join(root, "payload"), input: JSON.stringify(SHARED) };
  expect(JSON.parse(execFileSync("python3", ["-Bc", EVALUATE], options).toString())).toEqual(
    SHARED,
  );
});

it.each([
  ["start/become.py", textIn("features/rentals/startScript.ts", /^boot=(.*)/m)],
  [
    "agent/phases/activate.py",
    textIn("fleet/report/warnings.ts", /"not started at boot: (there .*)"/),
  ],
])("%s has the text %s", (file, text) => {
  expect(readFileSync(join(root, "payload", file), "utf8")).toContain(`"${text}"`);
});
