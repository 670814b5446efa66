/** `p2p:motd`: a message on every host. */

import { optional, text } from "../../../../components/fleet/settings/kinds";

export const motdSettings = {
  motd: optional(text(/^.+$/, "one line of text")).meta({
    description: "A message in a file on every host.",
    unset: "none",
  }),
};
