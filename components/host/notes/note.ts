/** A remark about a host. One that is long, and the same in every run, has a short form for recaps without `--details`. */
export interface Note {
  readonly text: string;
  readonly short?: string;
  /** It asks for no action, so a recap shows it only while it is new. */
  readonly isBackground?: boolean;
}

/** Returns a note whose short form is its beginning. */
export const abridged = (short: string, rest: string): Note => ({ text: short + rest, short });

export const textsOf = (notes: readonly Note[]): string[] => notes.map(({ text }) => text);
