import { type LookOptions } from "../status/command";

export interface LeaderOptions extends LookOptions {
  readonly file?: string;
  readonly write?: boolean;
  readonly json?: boolean;
}
