/** docs/reference/inventory.md: every key of the inventory. */

import { type KeyDoc } from "../../../hosts/fields";
import {
  DISCOVERY_SCHEMA,
  FLEET_SCHEMA,
  FOREIGN_FLEET_KEYS,
  FOREIGN_HOST_KEYS,
  HOST_SCHEMA,
} from "../../../hosts/schema";
import { ACTIVE_WORDS, INACTIVE_WORDS } from "../../../hosts/status";
import { codeList, GENERATED, table } from "./markdown";

type Documented = Readonly<Record<string, { meta(): unknown }>>;

function keyTable(docs: readonly (readonly [string, KeyDoc])[]): string {
  const rows = docs.map(([key, doc]) => [`\`${key}\``, doc.type, doc.default, doc.description]);
  return table(["Key", "Type", "Default", "Meaning"], rows);
}

function schemaTable(schema: Documented): string {
  return keyTable(Object.entries(schema).map(([key, type]) => [key, type.meta() as KeyDoc]));
}

export function inventoryPage(): string {
  return `${GENERATED}

# The inventory

\`distributed_hosts.yaml\` lists every host of the fleet. Start from [the example](../../examples/distributed_hosts.yaml).
\`fleet check\` prints [all mistakes](findings.md), and \`fleet plan\` shows which hosts would be deployed. Editors can complete the keys from [the JSON Schema](inventory.schema.json).

The daemon reads the same file, as YAML 1.1, so you can use anchors and merge keys (\`<<\`). Put a shared block under a top-level key that begins with \`x-\`, so that any host's entry can be deleted. Keys marked **New key.** are optional, and only p2p-fleet reads them.
A _coordinator_ is a host that may lead. A host is in _relay mode_ if others cannot connect to it, and reach it through [a relay](../network/relay.md).

## What needs quotes

| Written | The daemon reads | Write |
| --- | --- | --- |
| \`010\`, \`1.10\`, \`12:30\` | the numbers 8, 1.1 and 750 | \`"010"\`, \`"1.10"\`, \`"12:30"\` |
| \`no\`, \`off\`, \`yes\`, \`on\` | booleans | \`"no"\`; for a boolean \`false\` or \`true\` |
| \`2026-01-05\` | a date | \`"2026-01-05"\` |
| \`2026-02-30\`, \`=\`, \`!word\`, \`*word\` | nothing: it cannot read the file | the same in quotes |
| a tab outside quotes | nothing: it cannot read the file | spaces |
| an anchor such as \`&gpu.defaults\`, or one name for two anchors | nothing: it cannot read the file | \`&gpu-defaults\` |

If the daemon reads a host's name as a number, a boolean or a date, that node does not find its entry.

## Top level

${keyTable(Object.entries(FLEET_SCHEMA))}

\`sync_routing\`, \`auto_sync\` and \`consolidation\` belong to the daemon; their lists of host names are only
checked for unknown hosts. The daemon's other keys are ignored here, without a finding:
${codeList(FOREIGN_FLEET_KEYS)}. Any other key is ignored and reported: as \`misspelt-key\` if it is similar to a known one,
else as \`unknown-key\`.

## \`p2p_discovery\`

${schemaTable(DISCOVERY_SCHEMA)}

## A host

The name has 1 to 63 letters, digits, \`.\`, \`_\` or \`-\`, with a letter or digit at both ends.

${schemaTable(HOST_SCHEMA)}

These keys belong to the daemon and other tools; they are ignored here, without a finding: ${codeList(FOREIGN_HOST_KEYS)}.

## Which hosts are deployed

A host is deployed if it has \`p2p_enabled: true\` and a \`ringrift_path\`, and its \`status\` is ${codeList(ACTIVE_WORDS)} or not set.
Runs skip a host whose status is ${codeList(INACTIVE_WORDS)}. Only \`retired\` also uninstalls our software.
A host with an error in its entry is left unchanged, and the others are still deployed.
`;
}
