import { type LoadStatusOptions } from "../status/load";

export interface LeaderOptions extends LoadStatusOptions {
  readonly file?: string;
  readonly write?: boolean;
  readonly acceptLoss?: boolean;
  readonly json?: boolean;
}
