/** Writes the tables of docs/troubleshoot/reasons.md and problems.md from the catalogue of conditions. */

// Loading these modules fills the catalogue.
import "../../../components/program/program";
import "../../../components/fleet/work/obstacles";
import "../../../components/fleet/report/states";
import { catalogue, type Condition } from "../../../components/fleet/conditions/catalogue";
import { table } from "./markdown";

const MARK = "<!-- The rest is generated: edit the conditions, then npm run docs. -->";

const SECTIONS: Readonly<Record<Condition["light"], string>> = {
  policy: "Hosts that count against `p2p:policy`",
  red: "Other reasons for red",
  yellow: "Other reasons for yellow",
  green: "Codes",
};

/** Turns the pages that a message names into links, and its commands, settings and flags into code. */
function marked(text: string): string {
  return text
    .replace(
      /`[^`]*`|(?<!-|\ba )\bfleet \w+( --[a-z-]+| HOST| NAME| COMMIT)*|(?<=[Rr]un )up\b|(pulumi config set --secret )?(p2p|tailscale):\w+(\.\w+)*|--[a-z][a-z\d-]*(=\S+)?|\b[a-z2]+_[a-z_]+\b(: installer)?/g,
      (word) => (word.startsWith("`") ? word : `\`${word}\``),
    )
    .replace(/\bdocs\/([\w/-]+\.md(#[\w-]+)?)/gi, "[$1](../$1)");
}

function rowOf({ code, text, remedy, alert }: Condition): string[] {
  const link = alert ? ` Alert: [${alert}](../runbook.md#${alert.toLowerCase()}).` : "";
  const sentence = remedy.replace(/^(?!fleet )./, (letter) => letter.toUpperCase());
  return [`\`${code}\``, `${marked(text)} ${marked(sentence)}.${link}`];
}

export function reasonsPage(current: string, lights: readonly Condition["light"][]): string {
  const all = [...catalogue().values()].sort((a, b) => (a.code < b.code ? -1 : 1));
  const sections = lights.map((light) => {
    const rows = all.filter((entry) => entry.light === light).map(rowOf);
    return `## ${SECTIONS[light]}\n\n${table(["Code", "What it means, and what to do"], rows)}`;
  });
  return [current.split(MARK)[0], MARK, ...sections].join("\n\n");
}
