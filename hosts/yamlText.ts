/** Writes YAML whose texts are the same for every reader. The daemon, Pulumi and the monitors read YAML 1.1. Pure. */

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
/** Matches the white space on which readers differ outside quotes. */
const FRAGILE_SPACE = /\t|^\s*\n|^ .*\n| \n|\n\s+$/;
/** Matches what PyYAML does not accept without quotes between brackets, and what would need a second line there. */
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
    .replace(UNPRINTABLE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Returns a text as one line of YAML, which can stand as a key or a value, also between brackets. */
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
