/** `p2p:identity` is left from releases in which forwarders could share one secret. */

import * as z from "zod";
import { optional } from "../kinds";

/** YAML reads a bare `off` as false. The former modes are read, so that a run can name their step. */
const mode = z.preprocess(
  (value) => (value === false || value === "false" ? "off" : value),
  z.enum(["required", "off", "both"], "required"),
);

export const identitySettings = {
  identity: optional(mode).meta({
    description:
      "Has no effect: forwarders always require certificates ([docs/security/identity.md](docs/security/identity.md)). With `off` or `both`, a run stops and says what to do.",
    unset: "`required`",
  }),
};
