import { writeFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { recapVariable, wantsDetails } from "../report/recapFile";
import { type RunRecap } from "../report/commits";
import { renderText } from "../report/text";
import { type Scope } from "./scope";
import { stackRun } from "./stackRun";

/** The recap has this fixed number of columns, because the program does not know the terminal's width. */
const WIDTH = 96;

/** Writes the recap to the file that `fleet up` has named. Without one, or with several fleets, it is logged. */
export function writeRecap(recap: RunRecap, { parent }: Scope): void {
  const file = process.env[recapVariable(pulumi.runtime.isDryRun() ? "preview" : "up")];
  const isOnly = stackRun().names.size <= 1;
  if (file && isOnly) writeFileSync(file, JSON.stringify(recap), { mode: 0o600 });
  else
    void pulumi.log.info(
      renderText(recap, WIDTH, undefined, wantsDetails()),
      isOnly ? undefined : parent,
    );
}
