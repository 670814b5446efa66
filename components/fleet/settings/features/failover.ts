/** `p2p:failover` says whether `fleet repair` promotes the standby, and after how long. */

import type * as z from "zod";
import { flag, onOrMapping, seconds } from "../kinds";

const failover = onOrMapping({
  afterSeconds: seconds(900, 15, 86_400).meta({
    description: "How long most voters must have missed the leader.",
  }),
  fence: flag(true).meta({
    description:
      "A leader that is cut off stops the leader's services before the voters may replace it.",
  }),
});

export type FailoverSettings = NonNullable<z.output<typeof failover>>;

export const failoverSettings = {
  failover: failover.meta({
    description:
      "`on` lets `fleet repair` replace a lost leader with the standby: [docs/operate/failover.md](docs/operate/failover.md).",
  }),
};
