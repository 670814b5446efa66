/** docs/reference/findings.md: every finding code. */

import { CODES, type FindingCode } from "../../../hosts/codes";
import { type Severity } from "../../../hosts/finding";
import { ACTIVE_WORDS, INACTIVE_WORDS } from "../../../hosts/status";
import { codeList, GENERATED, table } from "./markdown";

const MEANING: readonly {
  readonly severity: Severity;
  readonly title: string;
  readonly text: string;
}[] = [
  {
    severity: "error",
    title: "Errors",
    text: "A host with an error is refused; the others are not affected. If the error concerns the whole file, no host is deployed. Errors about voters, relays or coordinators do not change which hosts are deployed. `fleet check` exits with 1.",
  },
  {
    severity: "warning",
    title: "Warnings",
    text: "The message says how the host will be treated. Check that this is what you want.",
  },
  {
    severity: "info",
    title: "Information",
    text: "Nothing is wrong; something may be unexpected.",
  },
];

function ruleTable(severity: Severity): string {
  const codes = Object.keys(CODES) as FindingCode[];
  const rows = codes
    .filter((code) => CODES[code].severity === severity)
    .map((code) => [`\`${code}\``, CODES[code].rule]);
  return table(["Code", "The rule that is broken"], rows);
}

export function findingsPage(): string {
  const sections = MEANING.map(
    ({ severity, title, text }) => `## ${title}\n\n${text}\n\n${ruleTable(severity)}`,
  );
  return `${GENERATED}

# Findings

\`fleet check\` reports each mistake in the [inventory](inventory.md) with its line, its column and a code. The tables say what has to be true to avoid each code.

${sections.join("\n\n")}

## Words of \`status\`

- A host is active with the status ${codeList(ACTIVE_WORDS)}, or without a status.
- Inactive, the host is skipped: ${codeList(INACTIVE_WORDS)}.
- Any other word is \`status-unknown\`, and the host is refused.
`;
}
