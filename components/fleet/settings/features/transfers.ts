/** `p2p:transfers` allows rsync between nodes, through the path forwarders. */

import { onOff } from "../kinds";

export const transfersSettings = {
  transfers: onOff(true).meta({
    description:
      "Nodes fetch models and training data from each other, through the forwarders ([docs/operate/transfers.md](docs/operate/transfers.md)).",
  }),
};
