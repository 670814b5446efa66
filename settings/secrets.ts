/** Secret settings. Only the program reads them. */

export const SECRET_MEANINGS = {
  clusterToken: "The daemon's cluster token; written to every host with mode 0600.",
  cloudflareSecret: "What the tunnels' secrets are derived from; needed with `cloudflare`.",
  discordWebhook: "Incoming webhook of the Discord channel that gets alerts.",
  fleetSecret:
    "By which path forwarders authenticate each other; with it, `paths` are on where there are several.",
  joinAccess:
    "Service token for the entry of a mesh whose tunnels are not this stack's: [docs/paths.md](docs/paths.md).",
  receiverSecret:
    "For integrations under `monitoring.receiver`; on the monitors at `/etc/ringrift/receiver-secret`.",
  secretEnv:
    "Secret variables of the daemons and their jobs, for all hosts or by pattern: [docs/jobs.md](docs/jobs.md).",
  slackWebhook: "Incoming webhook of the Slack channel that gets alerts.",
  relaySecret:
    "What the nodes' logins at relays are derived from; needed where the stack runs these (`relay.nats`, `relay.redis`, `relay.rabbitmq`).",
  relayUrl: "Your own broker, with user and password, such as `tls://fleet:…@nats.example.com`.",
  tailnetAuthKey: "A ready auth key, for teams without access to Tailscale's API.",
  watchdogUrl:
    "A dead man's switch outside the fleet: the monitors report there every 30 to 60 seconds.",
} as const;

export type SecretName = keyof typeof SECRET_MEANINGS;
export const SECRETS = Object.keys(SECRET_MEANINGS) as SecretName[];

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
