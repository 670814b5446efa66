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

\`distributed_hosts.yaml\` lists every host of the fleet. It is read as the daemon reads it, with PyYAML: YAML 1.1 with
anchors, aliases and merge keys (\`<<\`); a byte order mark and any line ends are accepted. What the daemon cannot read is an
error, and a value that it reads differently from what people expect is a warning ([below](#what-needs-quotes)). The file may
have up to 5 MB; [the findings](findings.md) have the other limits. \`fleet check\` prints all mistakes, \`fleet plan\` what would be
done with every host.

Values are read as they are written, by the type of their key: \`vast_instance_id: 007\` is the text \`007\`, and
\`gpu: no\` is the text \`no\`; a warning says that the daemon reads a number and a boolean there. Null and an empty text mean the same as an absent key. Keys marked **New key.** are this
project's own; all of them are optional, and other readers of the file ignore them. A team may have used some of these names for
something else, so for those a value that does not fit is ignored with the warning \`value-ignored\` ([findings](findings.md)).

Editors with the YAML language server complete and describe the keys if the file begins with
\`# yaml-language-server: $schema=node_modules/p2p-fleet/docs/reference/inventory.schema.json\`, as that of \`fleet init\` does.

The [README](../../README.md) has a complete example.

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

Booleans are \`true\` or \`false\`. \`yes\`, \`no\`, \`on\` and \`off\` are understood, with a warning, because readers of YAML 1.1 and
1.2 disagree about them. Ports and numbers are decimal without leading zeros: \`22:30\` or
\`022\` would be a different number to PyYAML.

These keys belong to the daemon and other tools; they are ignored here, without a finding: ${codeList(FOREIGN_HOST_KEYS)}.

## Deploy, skip or refuse

| Case | Action |
| --- | --- |
| An error finding at the host | refused, with the finding as reason |
| \`status\` is ${codeList(INACTIVE_WORDS)} | skip |
| \`p2p_enabled\` is \`false\` or not set | skip |
| \`role: proxy\` | skip |
| No \`ringrift_path\` | skip |
| \`p2p_managed: false\`, and an active \`status\` | member: [self-managed](../operate/self-managed.md) |
| \`ssh_host\` is the loopback, and \`p2p:controller\` names another host or none | skip |
| \`p2p_managed: installer\` | deployed through its installer |
| A Mac without \`p2p_managed\` | member, with a warning |
| Otherwise, if \`status\` is ${codeList(ACTIVE_WORDS)} or absent | deploy |

The first matching row applies. A status is case-insensitive, and surrounding blanks are ignored. A host with any other
status is refused. \`status: retired\` also uninstalls our software from the host. A skipped host can still be a jump host.

## Voters

The declared voters are the unique entries of \`p2p_voters\`; without that key, the hosts with \`p2p_voter: true\`.
Empty entries are ignored. The quorum is floor(n / 2) + 1 of the declared voters, whether they can vote or not. A voter is
effective when it is deployed and others can reach it over at least one of \`p2p_discovery.methods\`; relaying does not count.
Where there are path forwarders ([paths](../network/paths.md)), its own \`p2p_methods\` decide, and tunnels and tailnet that the
stack makes count too.
The margin is the number of effective voters minus the quorum: at 0 the loss of one more voter ends the quorum, below 0 there
is none. Every other declared voter is rejected with its reason:

| Reason | Meaning |
| --- | --- |
| \`no such host\` | no host of the file has the name |
| \`refused: …\` | the host has errors |
| \`status: …\`, \`p2p_enabled: false\`, … | the host is skipped |
| \`localhost, unroutable\` | its only address is the loopback |
| \`unroutable: …\` | it has no tailnet address, tunnel or public address that one of the methods uses |

## Peers, relays and addresses

Every node gets the effective voters and the relays, without itself. A relay is a deployed host with
\`relay_capable: true\` that is not in relay mode and that others can reach. Without one, the voters relay. A host is in relay mode when \`nat_blocked\` or
\`force_relay_mode\` is true; a \`false\` of the other flag does not cancel it.

A host's direct address is \`p2p_public_host\`, else \`ssh_host\`. Neither is offered to others where it is the loopback, a
tailnet address, an address that several hosts have in \`ssh_host\` (a gateway), or where the host is a container or in relay
mode. \`ssh_host\` is also not offered where it is a private address, a gateway name of Vast.ai or RunPod, or behind
\`ssh_jump\`; a fleet within one private network sets \`p2p_public_host\`.

## Speed

With eight findings for every host, \`fleet check\` takes 1.1 s of processor time for 500 hosts, and 5 s and 250 MB for 5,000;
with one finding for each of 500 hosts it takes 0.8 s (\`/usr/bin/time\`, Node 20, two busy cores).
`;
}
