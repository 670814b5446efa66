/** Lists the secret settings. Only the program reads them. */

export const SECRET_MEANINGS = {
  clusterToken: "The daemon's cluster token; written to every host with mode 0600.",
  cloudflareSecret:
    "Secret from which the tunnels' secrets are derived; required with `cloudflare`.",
  discordWebhook: "Incoming webhook of the Discord channel that gets alerts.",
  identitySecret:
    "Secret from which every node's certificate is derived; it is never sent to a host. `fleet secrets` makes it, and only a stack without forwarders needs none: [docs/security/identity.md](docs/security/identity.md).",
  proxyLogins:
    "Logins for the proxies of hosts' entries, as `http://user:password@host:port`, separated by spaces: [docs/network/proxies.md](docs/network/proxies.md).",
  receiverSecret:
    "For integrations under `monitoring.receiver`; on the monitors at `/etc/ringrift/receiver-secret`.",
  secretEnv:
    "Secret variables of the daemons and their jobs, for all hosts or by pattern: [docs/operate/jobs.md](docs/operate/jobs.md).",
  slackWebhook: "Incoming webhook of the Slack channel that gets alerts.",
  relaySecret:
    "Secret from which the nodes' broker logins are derived; required if the stack runs the brokers (`relay.nats`, `relay.redis`, `relay.rabbitmq`).",
  relayUrl:
    "URL of your own broker, with user and password, such as `tls://fleet:…@nats.example.com`.",
  tailnetAuthKey: "An existing auth key, for teams without access to Tailscale's API.",
  watchdogUrl:
    "A dead man's switch outside the fleet: the monitors report there every 30 to 60 seconds.",
} as const;

/** The values of these former settings stay hidden. */
const REMOVED_SECRETS = ["fleetSecret", "joinAccess"];
/** Earlier releases had these for the forwarders' shared secret. A stack that still has one is told to remove it. */
export const REMOVED_SETTINGS: readonly string[] = [...REMOVED_SECRETS, "identity"];

export type SecretName = keyof typeof SECRET_MEANINGS;
/** The names of all settings whose values are hidden. */
export const SECRETS = [...Object.keys(SECRET_MEANINGS), ...REMOVED_SECRETS] as SecretName[];

/**
 * Finds secrets that were set without `--secret`, so that they are readable in the repository.
 * @returns a warning for each
 */
export function secretsInClear(
  names: readonly string[],
  isEncrypted: (name: string) => boolean,
): string[] {
  return SECRETS.filter((name) => names.includes(name) && !isEncrypted(name)).map(
    (name) =>
      `p2p:${name}: is not encrypted in the stack's settings; replace it: pulumi config set --secret p2p:${name}`,
  );
}
