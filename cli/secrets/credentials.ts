/** Finds the credentials for Tailscale and Cloudflare that a stack's settings need, and that it does not have. Pure. */

interface Credential {
  readonly key: string;
  readonly prompt: string;
  /** The setting that needs it. */
  readonly feature: string;
  /** Any of these settings or variables means that the team has chosen its way to log in. */
  readonly alternatives: RegExp;
}

const CREDENTIALS: readonly Credential[] = [
  {
    key: "tailscale:apiKey",
    prompt: "API key of Tailscale",
    feature: "p2p:tailnet",
    alternatives:
      /^(tailscale:(apiKey|oauthClient|identityToken|audience)|p2p:tailnetAuthKey|TAILSCALE_(API_KEY|OAUTH_|IDENTITY_)|OAUTH_CLIENT_)/,
  },
  {
    key: "cloudflare:apiToken",
    prompt: "API token of Cloudflare",
    feature: "p2p:cloudflare",
    alternatives: /^(cloudflare:api(Token|Key)|CLOUDFLARE_API_(TOKEN|KEY))$/,
  },
];

/** @param keys has the full names of the stack's settings */
export function missingCredentials(
  keys: readonly string[],
  environment: NodeJS.ProcessEnv,
): Credential[] {
  const present = [...keys, ...Object.keys(environment).filter((name) => environment[name])];
  return CREDENTIALS.filter(
    ({ feature, alternatives }) =>
      keys.includes(feature) && !present.some((name) => alternatives.test(name)),
  );
}
