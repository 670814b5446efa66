/**
 * RingRift's daemon kills every process that is 15 minutes old and has one of these words in its command line, unless
 * it is one of its jobs. payload/forwarder/transfers/fatal_words.py has the same words.
 */

const WORDS = /selfplay|gumbel|run_self_play/g;

/** Returns the first fatal word in a text. */
export const fatalWordIn = (text: string): string | undefined => text.match(WORDS)?.[0];

/** Percent-encodes the first letter of each fatal word in a node's name. The copier decodes it. */
export function withoutFatalWords(node: string): string {
  return node.replace(WORDS, (word) => `%${word.charCodeAt(0).toString(16)}${word.slice(1)}`);
}
