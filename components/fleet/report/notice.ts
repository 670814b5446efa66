/** A remark about the whole fleet, which the recap prints. */
export interface Notice {
  /** The best light that the run can still get; a green notice is only a note. */
  readonly light: "green" | "yellow" | "red";
  readonly reason: string;
  /** No run can mend it, so `fleet repair` reports it, also to the chat. */
  readonly isForOperator?: true;
  /** A pass of `fleet repair` reports it also when the run is not red. */
  readonly isNews?: true;
  /** Makes a green notice the next step, with which the recap ends. */
  readonly command?: string;
  /** It asks a person to renew a credential. A pass of `fleet repair` tells the chat of it. */
  readonly isRenewal?: true;
}
