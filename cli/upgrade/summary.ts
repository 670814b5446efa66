/** Sums up `pulumi preview --json` in a few lines, however many hosts there are. Pure. */

import { nameInUrn } from "../../components/fleet/common/record";
import { parsePreview, type Preview } from "../shared/pulumiRuns/previewJson";

/** Matches our components and the hosts' commands, whose deletion removes nothing. They are named last. */
const ONLY_IN_STATE = /p2p:components:\w+(\$command:remote:Command)?::/;

/** One list shows at most this many entries. */
const SHOWN = 8;

/** Returns the summary's lines, or undefined if the text is no preview, as when Pulumi could not start. */
export function summarizePreview(json: string): string[] | undefined {
  const preview = parsePreview(json);
  if (!preview) return undefined;
  const { steps, diagnostics, changeSummary } = preview;
  const lost = steps
    .filter(({ op }) => op === "delete" || op === "replace")
    .sort((a, b) => Number(ONLY_IN_STATE.test(a.urn)) - Number(ONLY_IN_STATE.test(b.urn)));
  const counts = Object.entries(changeSummary).map(([op, count]) =>
    op === "same" ? `${count} unchanged` : `${count} to ${op}`,
  );
  return [
    ...(counts.length > 0 ? [`Resources: ${counts.join(", ")}`] : []),
    ...shortened(lost.map(({ op, urn }) => `  ${op} ${typeIn(urn)} ${nameInUrn(urn)}`)),
    ...shortened(messages(preview, "warning")),
    ...shortened(messages(preview, "error")),
    // The recaps of a program with several fleets.
    ...diagnostics.flatMap(({ message }) =>
      /^(Plan|Fleet): /.test(message) ? message.trimEnd() : [],
    ),
  ];
}

const typeIn = (urn: string): string => urn.split("::")[2]?.split(":").at(-1) ?? "";

/** Returns each message once. Those about a host are left out, because the recap has them by groups of hosts. */
function messages({ diagnostics }: Preview, wanted: "warning" | "error"): string[] {
  const texts = diagnostics
    .filter(({ severity, urn }) => severity === wanted && typeIn(urn) !== "P2pHost")
    .map(({ message }) => `${wanted}: ${message.trim().replace(`${wanted}: `, "")}`);
  return [...new Set(texts)];
}

function shortened(lines: readonly string[]): readonly string[] {
  const more = lines.length - SHOWN;
  return more > 1 ? [...lines.slice(0, SHOWN), `  and ${more} more`] : lines;
}
