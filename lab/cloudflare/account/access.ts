/** A rule of a policy: one key for its kind, named like at the API. */
export type Selector = Readonly<Record<string, unknown>>;

export interface Policy {
  readonly id: string;
  name: string;
  decision: string;
  include: Selector[];
  exclude: Selector[];
  require: Selector[];
  sessionDuration: string;
  /** Further fields, stored as given. */
  rest: Record<string, unknown>;
  readonly createdAt: string;
  updatedAt: string;
}

export interface PolicyReference {
  readonly id: string;
  readonly precedence: number;
}

export interface Application {
  readonly id: string;
  readonly aud: string;
  /** Fields as given, with the API's names. */
  fields: Record<string, unknown>;
  policies: PolicyReference[];
}

export interface ServiceToken {
  readonly id: string;
  name: string;
  /** 32 hexadecimal digits and ".access". */
  readonly clientId: string;
  /** 64 hexadecimal digits; returned only on creation. */
  clientSecret: string;
  secretVersion: number;
  /** The secret before the last rotation, and until when it stays valid. */
  previous: { secret: string; expiresAt: number } | null;
  duration: string;
  /** Milliseconds since 1970, null for a token that does not expire. */
  expiresAt: number | null;
  enabled: boolean;
  /** Cloudflare has found the secret in public. The token cannot be enabled until it has a new one. */
  isLeaked?: boolean;
  readonly createdAt: string;
}

/** Whether a service token with this secret is valid now. */
export function isValid(token: ServiceToken, secret: string, now: number): boolean {
  if (!token.enabled || (token.expiresAt !== null && token.expiresAt <= now)) return false;
  if (secret === token.clientSecret) return true;
  const { previous } = token;
  return previous !== null && previous.expiresAt > now && previous.secret === secret;
}

/** The host and path patterns that an application protects, such as "n1.fleet.example/admin". */
export function domainsOf({ fields }: Pick<Application, "fields">): string[] {
  const destinations = Array.isArray(fields["destinations"]) ? fields["destinations"] : [];
  const uris = destinations.flatMap((destination: Record<string, unknown>) =>
    (destination["type"] ?? "public") === "public" && typeof destination["uri"] === "string"
      ? [destination["uri"]]
      : [],
  );
  if (uris.length > 0) return uris;
  const hosted = fields["self_hosted_domains"];
  if (Array.isArray(hosted) && hosted.length > 0) return hosted.map(String);
  return typeof fields["domain"] === "string" ? [fields["domain"]] : [];
}
