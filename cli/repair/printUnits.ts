/** `fleet repair --print-units`: finds out how this machine runs a pass. It contacts no host. */

import { existsSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join, resolve } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { findExecutable } from "../../components/shared/pulumiFiles/executables";
import { findProjectFile } from "../../components/shared/pulumiFiles/projectFile";
import { type RepairOptions } from "../shared/restarts/repairOptions";
import { choosePulumi } from "../shared/stack/pulumi";
import { loadStackContext } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { renderUnits } from "./units";

export function printUnits(options: RepairOptions): void {
  const { stack } = loadStackContext(undefined, options);
  if (stack === undefined) throw new UsageError("no stack is selected", "name it with --stack");
  const project = resolve(dirname(findProjectFile(process.cwd()) ?? "Pulumi.yaml"));
  // The package's real folder may have its version in its name, and then changes with an upgrade.
  const linked = join(project, "node_modules", "p2p-fleet");
  const { command } = choosePulumi();
  if (process.platform === "darwin")
    process.stderr.write(
      "warning: these units are for systemd, which macOS lacks; run this command on the Linux machine that will do the repairs\n",
    );
  process.stdout.write(
    renderUnits({
      stack,
      user: userInfo().username,
      project,
      node: process.execPath,
      fleet: join(existsSync(linked) ? linked : projectRoot(), "bin", "fleet.js"),
      pulumi: resolve(findExecutable(command, process.env["PATH"]) ?? command),
      environment: process.env,
    }),
  );
}
