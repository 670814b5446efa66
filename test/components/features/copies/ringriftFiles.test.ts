/** RingRift's real file names, judged by the patterns' real matcher. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { standbyRules } from "../../../../components/features/copies/standbyRules";
import { copiesSettings } from "../../../../components/fleet/settings/features/copies";
import { standbySettings } from "../../../../components/fleet/settings/features/standby";
import { RINGRIFT_COPIES } from "../../../../components/ringrift/copies";

const MATCH = `import json, sys; sys.path.insert(0, sys.argv[1])
from forwarder.transfers.transfer_listing import Patterns
rule, paths = json.load(sys.stdin)
print(json.dumps(list(filter(Patterns(rule["files"], rule["exclude"]).matches, paths))))`;

function copied(rule: object | undefined, paths: readonly string[]): unknown {
  const input = JSON.stringify([rule, paths]);
  const args = ["-Bc", MATCH, join(__dirname, "../../../../payload")];
  return JSON.parse(execFileSync("python3", args, { input, encoding: "utf8" }));
}

const RULES = copiesSettings.copies.parse(RINGRIFT_COPIES);
const TRAINING_FILE = "data/training/square8_2p.npz";
const TEMPORARY = ["auto_games", "jsonl_auto_hex8_2p"].map(
  (name) => `data/training/${name}_1800000000.npz`,
);

it("copies the candidates of all architectures, and nothing else that their trainer writes", () => {
  const stems = ["hex8_2p", "square19_4p", "hexagonal_3p"].flatMap((config) =>
    ["", "_v4", "_gnn", "_v2_lite", "_v5-heavy-large"].map(
      (architecture) => `models/candidate_${config}${architecture}`,
    ),
  );
  const endings = [".pth", "_20260101_010101.pth", "_averaged.pth", ".pth.tmp"];
  const written = stems.flatMap((stem) => endings.map((ending) => stem + ending));
  expect(copied(RULES["candidates"], written)).toEqual(stems.map((stem) => `${stem}.pth`));
});

it("gives trainers none of the daemon's temporary files", () => {
  expect(copied(RULES["training-files"], [TRAINING_FILE, ...TEMPORARY])).toEqual([TRAINING_FILE]);
});

it("gives the standby the registry of promotions, and none of the daemon's temporary files", () => {
  const registry = "data/model_registry/registry.db";
  const { rule, lasting } = standbyRules(standbySettings.standby.parse("s")!, []);
  expect(copied(rule, [registry, TRAINING_FILE, ...TEMPORARY])).toEqual([registry, TRAINING_FILE]);
  expect(lasting).toContain(registry);
});
