/** Sets up a message broker as the relay, on the fleet's relay hosts or the user's own server, with the nodes' logins. */

import { createHmac } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { hostPort } from "../../../hosts/plan/addresses";
import { brokerSources } from "../../../hosts/plan/firewall";
import { type Broker, brokerName } from "../../../hosts/plan/mailboxes";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { certificatesAfter, replacingKeys } from "../../fleet/membership/certificates";
import { textOf } from "../../fleet/resources/secretText";
import { type Feature, type FeatureRun, type RunStart } from "../../fleet/run/hooks";
import { replacesSecret } from "../../fleet/run/leftOut";
import { type Task } from "../../fleet/run/task";
import { brokerOf, type RelaySettings } from "../../fleet/settings/features/relay";
import { slowDigest } from "../../host/digest";
import { joinParts } from "../../host/hostPart";
import { keyGenerations } from "../identity/members";
import { certificateOf, loginAt, passwordAt } from "./logins";
import { certificateFileOf, type KeyedText, loginsPart, RELAY_LOGINS, serverPart } from "./part";
import { whyUnusableUrl } from "./url";

/** Ends the program without a stack trace. */
export class RelayError extends pulumi.RunError {}

export const relayFeature: Feature = async (start): Promise<FeatureRun> => {
  const { relay: settings, paths } = start.config;
  const broker = brokerOf(settings);
  if (settings === null || broker === null || paths === null) return {};
  return broker.isOnRelays
    ? brokersOnRelays(start, broker, settings)
    : externalBroker(start, broker);
};

/** Gives every node the login of the user's own broker, which is `p2p:relayUrl`. */
async function externalBroker({ config, partial }: RunStart, broker: Broker): Promise<FeatureRun> {
  const url = config.relayUrl ? (await textOf(config.relayUrl)).trim() : "";
  const why = whyUnusableUrl(broker.kind, url);
  if (why !== undefined) throw new RelayError(why);
  const text = JSON.stringify({ [brokerName(broker)]: { url } });
  // A person may have chosen the password.
  const logins = { text, digest: slowDigest(text, "p2p relay file") };
  const isReplaced = (task: Task): boolean => replacesSecret(task, RELAY_LOGINS);
  return {
    part: (host) => loginsPart(host, logins),
    register: (tasks) =>
      Promise.resolve(
        partial.splits(tasks, isReplaced) ? partial.holdAll("p2p:relayUrl changes", tasks) : tasks,
      ),
  };
}

/** Runs a broker on each relay, and gives every node its own login at each of them. */
async function brokersOnRelays(
  { config, plan, previous, partial }: RunStart,
  broker: Broker,
  settings: RelaySettings,
): Promise<FeatureRun> {
  const { relaySecret } = config;
  const secret = relaySecret ? (await textOf(relaySecret)).trim() : "";
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const relays = await Promise.all(
    relaysOf(plan, deployed).map(async (host) => ({
      host,
      tls: await certificateOf(secret, host.name),
    })),
  );
  const generations = keyGenerations(plan, previous.identity?.nodes, partial.leftOut);
  const nodes = [...generations.keys()].sort();
  const certificates = certificatesAfter(previous.certificates, plan, partial.leftOut);
  const hostKeys = replacingKeys(certificates);
  const userAt = (relay: string, node: string) => {
    const generation = certificates.issued[node]?.generation ?? generations.get(node);
    return { node, password: passwordAt(secret, relay, node, generation, hostKeys.get(node)) };
  };
  const serverOn = ({ host, tls }: (typeof relays)[number]) =>
    serverPart(host, {
      kind: broker.kind,
      settings,
      mirror: config.mirror,
      aptMirror: config.aptMirror,
      users: nodes.map((node) => userAt(host.name, node)),
      adminPassword: passwordAt(secret, host.name, "p2p:admin"),
      certificate: tls.certificate + tls.key,
      keyed: (text) => keyed(secret, text),
      sources: brokerSources(host, plan, config.firewall),
    });
  return {
    register: (tasks) => {
      const hasNewSecret = tasks.some((task) =>
        replacesSecret(task, certificateFileOf(broker.kind)),
      );
      const isSplit =
        hasNewSecret && partial.splits(tasks, (task) => replacesSecret(task, RELAY_LOGINS));
      return Promise.resolve(isSplit ? partial.holdAll("p2p:relaySecret changes", tasks) : tasks);
    },
    part: (host) => {
      const logins = relays.map(({ host: relay, tls }) => {
        const address = relay.name === host.name ? "127.0.0.1" : (relay.addresses.direct ?? "");
        const place = hostPort(address, settings.port);
        return [relay.name, loginAt(broker.kind, userAt(relay.name, host.name), place, tls)];
      });
      const own = loginsPart(host, keyed(secret, JSON.stringify(Object.fromEntries(logins))));
      const server = relays.find((relay) => relay.host === host);
      return server ? joinParts([own, serverOn(server)]) : own;
    },
  };
}

/** Returns the hosts that run a broker. Throws a RelayError if a node needs one and no relay has a public address. */
function relaysOf(plan: FleetPlan, deployed: readonly DeployHostPlan[]): DeployHostPlan[] {
  const used = new Set(deployed.flatMap(({ mailboxes }) => mailboxes));
  const withoutMailbox = deployed.filter(
    ({ relay, transport, mailboxes }) =>
      (relay || transport.kind === "relay") && mailboxes.length === 0,
  );
  if (withoutMailbox.length > 0 && plan.relays.length > 0 && used.size === 0)
    throw new RelayError(
      `p2p:relay: no relay has a public address of its own, which a broker needs: ${plan.relays.join(", ")}; set p2p:relay.kind to own`,
    );
  return deployed.filter(({ name }) => used.has(name));
}

/** Returns the text with a digest that reveals nothing of it. */
function keyed(secret: string, text: string): KeyedText {
  const digest = createHmac("sha256", secret).update(`p2p relay file ${text}`).digest("hex");
  return { text, digest: digest.slice(0, 32) };
}
