import { type LookOptions } from "../status";

export interface LeaderOptions extends LookOptions {
  readonly file?: string;
  readonly write?: boolean;
  readonly json?: boolean;
}
