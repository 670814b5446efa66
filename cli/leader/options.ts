import { type LoadStatusOptions } from "../shared/advice/loadStatus";

export interface LeaderOptions extends LoadStatusOptions {
  readonly file?: string;
  readonly write?: boolean;
  readonly acceptLoss?: boolean;
  readonly json?: boolean;
}
