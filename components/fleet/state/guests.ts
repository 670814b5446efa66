/** Defines what a stack remembers about guests from one run to the next. */

/** The stack output `guests`: state for the next run, and the pin for start scripts. */
export interface GuestsOutput {
  readonly generation: number;
  /** Name of each voter's issuing certificate, by voter; empty while no guest is admitted. */
  readonly issuers: Readonly<Record<string, string>>;
  /** Numbers that no guest of this generation may have, sorted. */
  readonly retired: readonly number[];
  /** SHA-256 of the newest join client, which start scripts pin; null while no machine can join. */
  readonly client: string | null;
  /** Fingerprint of the root certificate in that client. */
  readonly root: string;
  /** Whether start scripts from before the fleet had identities are still served. */
  readonly servesOldScripts: boolean;
}
