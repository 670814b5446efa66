/** Describes the programs that the team's daemon calls by a bare name, and does not find on the PATH that we give it. */

import * as z from "zod";
import { list, text } from "../../shared/untrusted";

/** payload/agent/facts/programs.py has the same list. A printed command names the folder, so a host cannot choose another. */
export const AWS_FOLDERS = [
  "~/.local/bin",
  "~/local/aws-cli",
  "/opt/homebrew/bin",
  "/snap/bin",
] as const;

export const programsFact = z
  .object({
    /** The folder with an `aws` that the daemon does not find. */
    awsFolder: z.enum(AWS_FOLDERS).nullable(),
    /** The paths of the other programs that an old daemon finds, and its successor would not. */
    lost: list(text(300), 64),
    /** The login user is not root. */
    needsSudo: z.boolean(),
  })
  .nullish();
