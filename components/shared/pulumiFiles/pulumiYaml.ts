/** Parses YAML as the Pulumi CLI does, whose library follows neither YAML 1.1 nor 1.2. Pure. */

import { type Document, type LineCounter, parseDocument, type ScalarTag, type Tags } from "yaml";

/** go-yaml tries these spellings, without their underscores, as Go's ParseInt and ParseFloat do. */
const INTEGER = /^[-+]?(0x[\da-f]+|0b[01]+|0o?[0-7]+|0|[1-9]\d*)$/i;
const FLOAT = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;
const TIME =
  /^(\d{4})-(0?[1-9]|1[0-2])-(\d\d?)(?:[Tt](\d\d?:\d\d?:\d\d?(?:\.\d+)?)(Z|[-+]\d\d:\d\d)| (\d\d?:\d\d?:\d\d?(?:\.\d+)?))?$/;

function numberOf(text: string): number | string {
  const plain = text.replaceAll("_", "");
  if (!INTEGER.test(plain)) return FLOAT.test(plain) ? Number(plain) : text;
  const value = Number(plain.replace(/^[-+]/, "").replace(/^0(?=\d)/, "0o"));
  return plain.startsWith("-") ? 0 - value : value;
}

/** Pulumi passes a date on as Go prints a time. */
function timeOf(text: string): string {
  const [, year, month, day, zoned, zone = "Z", clock = zoned ?? "0:0:0"] = TIME.exec(text) ?? [];
  const padded = `${month}-${day} ${clock}`.replace(/(?<![.\d])\d(?!\d)/g, "0$&");
  const offset = zone.replace(":", "");
  const time = padded.replace(/(\.\d*?)0+$/, "$1").replace(/\.$/, "");
  return `${year}-${time} ${zone === "Z" ? "+0000 UTC" : `${offset} ${offset}`}`;
}

const scalar = (name: string, test: RegExp, resolve: ScalarTag["resolve"]): ScalarTag => ({
  tag: `tag:yaml.org,2002:${name}`,
  default: true,
  test,
  resolve,
});

const NUMBER = /^[-+.\d][-+.\w]*$/;
const TAGS: Tags = [
  "null",
  "bool",
  scalar("timestamp", TIME, timeOf),
  scalar("int", NUMBER, numberOf),
  scalar("float", NUMBER, numberOf),
];

/** A file may use its anchors this often. The library counts the aliases within an anchor's value each time. */
const MAX_ALIASES = 10_000;

/** Parses a file of Pulumi. Its mistakes are in the document's `errors`. */
export function pulumiDocument(text: string, lineCounter?: LineCounter): Document {
  return parseDocument(text, { schema: "failsafe", customTags: TAGS, merge: true, lineCounter });
}

/**
 * Returns the values that Pulumi reads, with aliases and merges resolved.
 * @throws Error for the document's first mistake
 */
export function valuesOf(document: Document): unknown {
  const [error] = document.errors;
  if (error) throw error;
  return document.toJS({ maxAliasCount: MAX_ALIASES });
}
