/** Writes the file of `fleet status --html`. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { type Adviser } from "../shared/advice/adviser";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { type FleetStatus } from "../shared/health/fleetStatus";
import { UsageError } from "../shared/terminal/usageError";
import { isStatusPage, renderPage } from "./page";

export class PageFile {
  /** Renders the last status that was shown. */
  private render: ((failure?: string) => string) | undefined;

  /**
   * @param refresh seconds after which a browser reloads the page; undefined for never
   * @throws UsageError if the file has other content, so that nobody waits for a probe first
   */
  constructor(
    private readonly file: string,
    private readonly refresh: number | undefined,
  ) {
    this.refuseOtherContent();
  }

  show(status: FleetStatus, adviser: Adviser): void {
    const [at, refresh] = [new Date(), this.refresh];
    this.render = (failure) => renderPage(status, at, { refresh, failure }, adviser);
    this.write(this.render());
  }

  /** Shows the last status again, with the reason why there is no newer one. */
  markFailed(failure: string): void {
    if (this.render) this.write(this.render(failure));
  }

  private write(page: string): void {
    this.refuseOtherContent();
    replaceFile(this.file, undefined, page);
  }

  private refuseOtherContent(): void {
    const { file } = this;
    const text = existsSync(file) && statSync(file).isFile() ? readFileSync(file, "utf8") : "";
    if (text !== "" && !isStatusPage(text))
      throw new UsageError(
        `--html would overwrite ${file}, which is not a status page`,
        "give it a new file, such as --html fleet.html",
      );
  }
}
