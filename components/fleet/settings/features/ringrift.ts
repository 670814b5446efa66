/** `p2p:ringrift` is one setting that stands for RingRift's defaults. ../preset.ts expands it. */

import * as z from "zod";
import { flag, mapping, optional } from "../kinds";

const parts = mapping({
  loop: flag(true).meta({
    description:
      "Run the training loop on the leader. `false` is for a loop that you run yourself.",
  }),
  evaluations: flag(true).meta({
    description:
      "Send the loop's evaluations to the running daemon, unless the deployed code would evaluate the wrong file.",
  }),
});

export type RingRiftSettings = z.output<typeof parts>;

const forms = z.union(
  [
    z.literal(["on", "true", true]).transform(() => parts.parse({})),
    z.literal(["off", "false", false]).transform(() => null),
    parts,
  ],
  "true, false or a mapping with loop and evaluations",
);

export const ringriftSettings = {
  ringrift: optional(forms).meta({
    description:
      "The defaults for RingRift: the daemon's variables and the rules for copies, and with `true` also its training loop. Your own entries override them ([docs/operate/services.md](docs/operate/services.md#ringrifts-defaults)).",
    unset: "`{ loop: false }`; without forwarders, `false`",
  }),
};
