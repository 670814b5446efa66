/** Turns the failures of the network into one concern for each cause, with the failed paths below it. Pure. */

import { cutOffHosts, describeLostContact } from "../../../components/fleet/checks/leaderContact";
import {
  describeCheck,
  type FailedCheck,
  splitChecks,
  summarizeChecks,
} from "../../../components/fleet/checks/text";
import { groupBy } from "../../../components/shared/groupBy";
import { withBadCertificate } from "../health/certificates";
import { type Concern } from "../health/concern";
import { type FleetStatus } from "../health/fleetStatus";
import { type Adviser } from "./adviser";
import { leaderCertificateStep } from "./certificateSteps";
import { checkStep } from "./fleetSteps";
import { cutOffStep } from "./workSteps";

const SHOWN_HOSTS = 3;

const described = (checks: readonly FailedCheck[]): string[] =>
  checks.map((check) => describeCheck(check, SHOWN_HOSTS));

/** Hands each failed check to the first concern that explains it. */
export class NetworkConcerns {
  private unexplained: readonly FailedCheck[];

  constructor(
    private readonly status: FleetStatus,
    private readonly adviser: Adviser,
  ) {
    this.unexplained = status.failedChecks ?? [];
  }

  /** Returns the lines of the checks that fail because these hosts are down or cut off. */
  explainedBy(hosts: readonly string[]): string[] {
    const { about, others } = splitChecks(this.unexplained, hosts);
    this.unexplained = others;
    return described(about);
  }

  lostContact(): Concern[] {
    const { context } = this.adviser;
    const whole = this.status.lostContact;
    if (!whole) return [];
    // A host with a bad certificate has a concern of its own, which explains the lost contact.
    const refused = withBadCertificate([whole.leader, ...whole.hosts], {
      ...context.observation,
      status: this.status,
    });
    const lostContact = { ...whole, hosts: whole.hosts.filter((name) => !refused.includes(name)) };
    const [first] = lostContact.hosts;
    if (first === undefined || refused.includes(whole.leader)) return [];
    const hosts = cutOffHosts(lostContact);
    const text = describeLostContact(lostContact, SHOWN_HOSTS);
    const step =
      leaderCertificateStep(first, context) ?? cutOffStep({ ...context, hosts: lostContact.hosts });
    const next = { urgency: "host", ...step } as const;
    return [{ text, hosts: lostContact.hosts, details: this.explainedBy(hosts), next }];
  }

  /** Returns one concern for each path, monitor or service that still fails, and one for the relays that the same hosts miss. */
  rest(): Concern[] {
    return groupBy(
      this.unexplained,
      ({ kind, name, hosts }) => `${kind} ${kind === "relay" ? hosts.join() : name}`,
      ([first], checks) => ({
        ...(checks.length === 1
          ? { text: describeCheck(first, SHOWN_HOSTS) }
          : { text: summarizeChecks(checks) ?? "", details: described(checks) }),
        hosts: [...new Set(checks.flatMap(({ hosts }) => hosts))],
        next: checkStep(first, this.adviser.context),
      }),
    );
  }
}
