/**
 * Writes YAML whose strings mean the same in YAML 1.1 and 1.2. The daemon, Pulumi and the monitoring tools read 1.1.
 */

import { Document, isMap, Scalar, type ToStringOptions, visit } from "yaml";
import { readPlainWord } from "./plainWord";

export interface YamlStyle extends Pick<ToStringOptions, "collectionStyle"> {
  /** A comment above the document. */
  readonly comment?: string;
  /** Writes lists without mappings as `[a, b]`. */
  readonly hasShortLists?: boolean;
}

/** Matches the characters that YAML 1.1 refuses or takes for a line break, and that the library does not escape. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Matches white space that parsers treat differently unless it is quoted. */
const FRAGILE_SPACE = /\t|^\s*\n|^ .*\n| \n|\n\s+$/;
/**
 * Matches what needs quotes inside `[]` or `{}`: a line break, and a `?` or leading `:`, which PyYAML rejects there.
 */
const ENDS_FLOW_SCALAR = /[?\n]|^:/;

/** Returns a value as a YAML document. Long lines are not folded. */
export function toYaml(value: unknown, style: YamlStyle = {}): string {
  const { comment = null, hasShortLists = false, collectionStyle = "any" } = style;
  const document = new Document(value, { compat: "yaml-1.1", aliasDuplicateObjects: false });
  document.commentBefore = comment;
  const mayBeInFlow = hasShortLists || collectionStyle === "flow";
  visit(document, {
    Seq: (_, list) => {
      if (hasShortLists) list.flow = !list.items.some(isMap);
    },
    Scalar: (_, scalar) => {
      if (typeof scalar.value === "string" && needsQuotes(scalar.value, mayBeInFlow))
        scalar.type = Scalar.QUOTE_DOUBLE;
    },
  });
  const layout = { lineWidth: 0, collectionStyle, flowCollectionPadding: !hasShortLists };
  return document
    .toString({ ...layout, doubleQuotedAsJSON: true })
    .replace(
      UNPRINTABLE,
      (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
    );
}

/** Formats a string as a one-line YAML scalar that is valid as a key or a value, even inside brackets. */
export function yamlScalar(text: string): string {
  return toYaml([text], { hasShortLists: true }).slice("[".length, -"]\n".length);
}

function needsQuotes(text: string, mayBeInFlow: boolean): boolean {
  return (
    readPlainWord(text).kind !== "text" ||
    text.search(UNPRINTABLE) >= 0 ||
    FRAGILE_SPACE.test(text) ||
    (mayBeInFlow && ENDS_FLOW_SCALAR.test(text))
  );
}
