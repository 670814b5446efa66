/** `p2p:failover` says whether `fleet repair` promotes the standby, and after how long. */

import { onOrMapping, seconds } from "../kinds";

const failover = onOrMapping({
  afterSeconds: seconds(900, 15, 86_400).meta({
    description: "How long most voters must have missed the leader.",
  }),
});

export const failoverSettings = {
  failover: failover.meta({
    description:
      "`on` lets `fleet repair` replace a lost leader with the standby: [docs/operate/failover.md](docs/operate/failover.md).",
  }),
};
