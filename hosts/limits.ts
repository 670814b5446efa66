/**
 * Rejects YAML that would take too long to parse, even below the size limit. The `yaml` library (measured with 2.9)
 * needs quadratic time for empty items in brackets, and is slow on deep nesting. So the tokens are counted before its
 * parser gets them.
 */

import { Lexer } from "yaml";

/** Thrown for a text that would take too long to parse. */
export class TooComplex extends Error {
  constructor(
    message: string,
    readonly offset: number,
  ) {
    super(message);
  }
}

export const MAX_BYTES = 5_000_000;
const MAX_TOKENS = 1_500_000;
const MAX_DEPTH = 32;
const MAX_FLOW_ITEMS = 2_000;
const MAX_DIRECTIVES = 10;
const MAX_STRAY_BRACKETS = 20;
const MAX_INDICATORS_PER_LINE = 64;

/**
 * Yields the text's YAML tokens, up to the first limit that it exceeds.
 * @throws TooComplex
 */
export function* boundedTokens(text: string): Generator<string, void> {
  let tokens = 0;
  let offset = 0;
  let directives = 0;
  let strayBrackets = 0;
  let indicators = 0;
  // This stack has one item count for each bracket that is open.
  const openCollections: number[] = [];
  const exceeded = (message: string): TooComplex => new TooComplex(message, offset);
  for (const token of new Lexer().lex(text)) {
    tokens += 1;
    const first = token[0];
    if (tokens > MAX_TOKENS) throw exceeded(`more than ${MAX_TOKENS} YAML tokens`);
    if (first === "\n" || first === "\r") indicators = 0;
    else if (token === ":" || token === "-" || token === "?") {
      indicators += 1;
      if (indicators > MAX_INDICATORS_PER_LINE && openCollections.length === 0)
        throw exceeded(`more than ${MAX_INDICATORS_PER_LINE} nested values on one line`);
    } else if (token === "[" || token === "{") {
      openCollections.push(0);
      if (openCollections.length > MAX_DEPTH)
        throw exceeded(`nested deeper than ${MAX_DEPTH} levels`);
    } else if (token === "]" || token === "}") {
      if (openCollections.pop() === undefined && ++strayBrackets > MAX_STRAY_BRACKETS)
        throw exceeded(`more than ${MAX_STRAY_BRACKETS} brackets that close nothing`);
    } else if (token === "," && openCollections.length > 0) {
      const items = (openCollections.pop() ?? 0) + 1;
      openCollections.push(items);
      if (items > MAX_FLOW_ITEMS)
        throw exceeded(`more than ${MAX_FLOW_ITEMS} items in one flow collection`);
    } else if (first === "%" && openCollections.length === 0 && ++directives > MAX_DIRECTIVES) {
      throw exceeded(`more than ${MAX_DIRECTIVES} lines that start with "%"`);
    }
    // The lexer marks scalars and document ends with control characters that are not in the text.
    if (token.length !== 1 || token > "\u001f" || /[\t\n\r]/.test(token)) offset += token.length;
    yield token;
  }
}
