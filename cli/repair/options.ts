export interface RepairOptions {
  readonly stack?: string;
  readonly json?: boolean;
  readonly dryRun?: boolean;
  readonly pause?: boolean;
  readonly resume?: boolean;
}
