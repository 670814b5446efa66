import { type LoadStatusOptions } from "../status/command";

export interface LeaderOptions extends LoadStatusOptions {
  readonly file?: string;
  readonly write?: boolean;
  readonly json?: boolean;
}
