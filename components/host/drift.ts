/** Describes one difference between what is wanted on a host and what a probe found there. */
export interface Drift {
  readonly what: string;
  readonly want: string;
  readonly is: string;
  /** The changed lines of an edited file: `-` marks what is there, and `+` what will be there. */
  readonly detail?: string;
}
