/** Renders the output of `fleet trust`. */

import { commandLine } from "../../../components/fleet/next/commandLine";
import { quote } from "../../../hosts/finding";
import { colour } from "../terminal/terminal";
import { type KeyJudgement, type ShownKey } from "./judge";
import { KNOWN_HOSTS } from "./knownHosts";

const WORD: Readonly<Record<KeyJudgement["outcome"], (text: string) => string>> = {
  new: colour.green,
  unchanged: colour.dim,
  replaced: colour.yellow,
  changed: colour.red,
  disputed: colour.red,
  revoked: colour.red,
  "not-reached": colour.red,
};

const keyText = ({ type, fingerprint }: ShownKey): string => `${type} ${fingerprint}`;

/** Renders one line for each host. Two keys are aligned, so that they can be compared. */
export function renderJudgements(judgements: ReadonlyMap<string, KeyJudgement>): string {
  const names = [...judgements.keys()].map(printable);
  const width = Math.max(...names.map((name) => name.length));
  return [...judgements]
    .flatMap(([name, judgement]) => {
      const label = judgement.outcome.replace("-", " ").padEnd(11);
      const start = `${printable(name).padEnd(width)}  ${WORD[judgement.outcome](label)}  `;
      const [head, ...rest] = linesOf(name, judgement);
      return [start + head, ...rest.map((line) => " ".repeat(width + 15) + line)];
    })
    .map((line) => `${line}\n`)
    .join("");
}

function linesOf(name: string, judgement: KeyJudgement): string[] {
  const replace = commandLine({}, "trust", "--replace", name);
  switch (judgement.outcome) {
    case "new":
    case "unchanged":
      return [keyText(judgement.shown)];
    case "replaced":
      return twoKeys(judgement);
    case "changed":
      return [...twoKeys(judgement), `if the host was rebuilt: ${replace}`];
    case "disputed":
      return [
        `known ${keyText(judgement.known)}`,
        `shown ${keyText(judgement.shown)}`,
        `${KNOWN_HOSTS} has another key for this address, so ssh refuses the host`,
        `if the address belongs to a new machine: ${replace}`,
      ];
    case "revoked":
      return [
        keyText(judgement.shown),
        `${KNOWN_HOSTS} revokes this key; give the host new keys, or delete that line`,
        `after that: ${replace}`,
      ];
    case "not-reached":
      return [judgement.reason, ...(judgement.address ? [`at ${judgement.address}`] : [])];
  }
}

function twoKeys({ recorded, shown }: { recorded: ShownKey; shown: ShownKey }): string[] {
  return [`recorded ${keyText(recorded)}`, `shown    ${keyText(shown)}`];
}

/** Escapes a host name for the terminal, because keys of the file may contain any character. */
function printable(name: string): string {
  return /^[\w.-]+$/.test(name) ? name : quote(name);
}
