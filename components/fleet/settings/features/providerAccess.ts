/** `p2p:providerAccess` says whether the daemon and the training loop may use the providers' commands and keys. */

import { flag } from "../kinds";

export const providerAccessSettings = {
  providerAccess: flag(false).meta({
    description:
      "Gives the daemon and the training loop the providers' commands and keys. They then rent and destroy machines by themselves ([docs/reference/daemon.md](docs/reference/daemon.md#providers-commands-and-keys)).",
  }),
};
