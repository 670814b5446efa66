import { type ForOptions } from "../options/forOption";
import { type LimitOptions } from "../options/limitOption";
import { type InventoryOptions } from "../remote/target";

export interface OperateOptions extends InventoryOptions, LimitOptions {
  readonly dryRun?: boolean;
  readonly controller?: string;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export interface RestartOptions extends OperateOptions {
  readonly endJobs?: boolean;
  readonly waitForJobs?: boolean;
  /** Only `fleet restart` has this option. */
  readonly service?: string;
}

export interface RollbackOptions extends RestartOptions, ForOptions {
  readonly write?: boolean;
  /** Gives the release by a run to hosts that lack it. */
  readonly deploy?: boolean;
}
