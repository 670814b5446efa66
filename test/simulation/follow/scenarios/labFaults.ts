/** Says for each fault of `fleet lab break` where its screens are followed, or why there is nothing to follow. */

import { type FaultName } from "../../../../lab/hosts/faults/summaries";
import { type SimulatedScenario } from "../world";
import { FULL_DISK, PORT_TAKEN, SWITCHED_OFF } from "./hosts";

/** Only a real sshd, sudo, Python or systemd shows such a fault. */
export interface OnLab {
  readonly cause?: RegExp;
  /** A step asks in these words for what `fleet lab heal` does. @default a command has to repair it */
  readonly asked?: RegExp;
  /** Says why the fault has no symptom. The lab then checks that no step is offered. */
  readonly noSymptom?: string;
}

type Entry =
  | { readonly simulated: SimulatedScenario }
  | { readonly onLab: OnLab }
  | { readonly notFollowed: string };

export const LAB_FAULTS: Readonly<Record<FaultName, Entry>> = {
  off: { simulated: SWITCHED_OFF },
  // To a probe and to its peers, a host without a link is one that is switched off.
  cut: { simulated: SWITCHED_OFF },
  "disk-full": { simulated: FULL_DISK },
  "port-taken": { simulated: PORT_TAKEN },
  "daemon-missing-module": { onLab: { cause: /No module named 'psutil'/ } },
  "unit-edited": { onLab: { cause: /changed by hand/ } },
  "stalled-sshd": { onLab: { cause: /never speaks SSH/, asked: /^(?!log in).*(sshd|reboot)/i } },
  "sudo-password": { onLab: { cause: /passwordless sudo/, asked: /sudo/ } },
  "wrong-user": { onLab: { cause: /login as the user "ubuntu"/, asked: /ssh_user/ } },
  "login-waits": { onLab: { cause: /terms of use/, asked: /log in|answer/i } },
  "daemon-killed": { onLab: { noSymptom: "The service manager starts the daemon again." } },
  "slow-link": { onLab: { noSymptom: "The probe only takes longer." } },
  "index-down": { onLab: { noSymptom: "A host that is installed needs no package." } },
  "login-talks": { onLab: { noSymptom: "What a login script prints is skipped." } },
  "one-session": { onLab: { noSymptom: "A probe needs only one session." } },
  "new-address": {
    notFollowed:
      "It has no symptom: the host dials its relay again. It needs a lab with NAT, as in test/e2e/nat.test.ts.",
  },
};
