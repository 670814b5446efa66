/** `p2p:daemonPaths` says which parts of the repository the daemon uses. */

import * as z from "zod";
import { DAEMON_PATHS } from "../../ringrift/daemon";
import { orAbsent, text } from "./kinds";

const PART = String.raw`(?!\.\.?(/|$))[^/*?\\\n]+`;
const PATH = new RegExp(String.raw`^(\.|!?(?!!)${PART}(/${PART})*)/?$`);
const LIST = 'a list of paths such as [ai-service, "!ai-service/docs"], whose first one has no !';

const path = text(PATH, "a path from the repository's root, without wildcards").overwrite((given) =>
  given.replace(/\/$/, ""),
);

export const daemonPaths = z.preprocess(
  orAbsent,
  z
    .array(path, LIST)
    .refine(([first]) => !first?.startsWith("!"), LIST)
    .default([...DAEMON_PATHS])
    .readonly(),
);
