export interface RepairOptions {
  readonly stack?: string;
  readonly json?: boolean;
  readonly dryRun?: boolean;
  readonly fetch?: boolean;
  readonly pause?: boolean;
  readonly resume?: boolean;
  readonly printUnits?: boolean;
}

/** Marks the run of a pass in the stack's history. */
export const PASS_MESSAGE = "fleet repair";
