/** Makes the requests to the Tailscale API that Pulumi's provider does not offer. */

import * as z from "zod";
import { text } from "../../shared/untrusted";
import { type ApiAccess } from "./credentials";
import { type LiveDns } from "./dns";
import { jsonOf, TailnetApiError, TailnetHttp } from "./http";

/** The API is written in Go, which may encode an empty list as null. */
const listOf = <Item extends z.ZodType>(item: Item) =>
  z
    .array(item)
    .nullable()
    .transform((items) => items ?? []);

const deviceSchema = z.object({
  id: z.string(),
  nodeId: z.string().default(""),
  /** The device's MagicDNS name. */
  name: z.string().default(""),
  /** The name that the device has chosen for itself. */
  hostname: text(300).default(""),
  addresses: listOf(z.string()).default([]),
  tags: listOf(z.string()).default([]),
  /** The login of the person who has added the device. It gives a tagged device no rights. */
  user: text(300).nullish(),
  os: z.string().nullish(),
  /** The approved routes of a subnet router or an exit node. */
  enabledRoutes: z.array(z.string()).nullish(),
  /** True if it runs Tailscale SSH. */
  sshEnabled: z.boolean().nullish(),
  /** True if it drops all incoming connections, whatever the policy allows. Tailscale calls this "shields up". */
  blocksIncomingConnections: z.boolean().nullish(),
  lastSeen: z.string().nullish(),
  connectedToControl: z.boolean().nullish(),
  isExternal: z.boolean().nullish(),
  /** When its key expires, unless key expiry is off, which is the default for tagged devices. */
  expires: z.string().nullish(),
  keyExpiryDisabled: z.boolean().nullish(),
});

export type Device = z.infer<typeof deviceSchema>;

const nameserversSchema = z.array(
  z.object({
    address: z.string(),
    useWithExitNode: z.boolean().nullish().transform(Boolean),
  }),
);

const dnsSchema = z.object({
  nameservers: nameserversSchema.nullish(),
  splitDNS: z.record(z.string(), nameserversSchema.nullish()).nullish(),
  searchPaths: z.array(z.string()).nullish(),
  preferences: z
    .object({ magicDNS: z.boolean().nullish(), overrideLocalDNS: z.boolean().nullish() })
    .nullish(),
});

/** `revoked` may be Go's zero time, the year 1. */
const keySchema = z.object({ invalid: z.boolean().nullish(), revoked: z.string().nullish() });

const authKeySchema = z.object({
  id: z.string(),
  keyType: z.string().nullish(),
  description: z.string().nullish(),
  created: z.string().nullish(),
  expires: z.string().nullish(),
  invalid: z.boolean().nullish(),
});
export type AuthKey = z.infer<typeof authKeySchema>;

const validationSchema = z.object({
  message: z.string().default(""),
  data: z
    .array(
      z.object({
        user: z.string().default(""),
        errors: z.array(z.string()).nullish(),
        warnings: z.array(z.string()).nullish(),
      }),
    )
    .nullish(),
});

/** The API's result for a policy that was sent for validation. */
export interface PolicyValidation {
  /** Errors for which it would refuse the policy. */
  readonly fault: string | undefined;
  /** Warnings about a valid policy. */
  readonly warnings: readonly string[];
}

export class TailnetApi {
  private readonly http: TailnetHttp;

  constructor(
    private readonly access: ApiAccess,
    deadline?: number,
  ) {
    this.http = new TailnetHttp(access, deadline);
  }

  /** Returns true for an OAuth client or a workload identity, false for a user's API key. */
  get isClient(): boolean {
    return this.access.credentials.kind !== "key";
  }

  /** Returns the text of the current policy file. */
  async policy(): Promise<string> {
    return (await this.versionedPolicy()).text;
  }

  /** Returns the current policy file with the ETag that identifies this version of it. */
  async versionedPolicy(): Promise<{ text: string; etag: string }> {
    const accept = "application/hujson";
    const response = await this.http.request("GET", this.path("acl"), "policy_file", { accept });
    return { text: await response.text(), etag: response.headers.get("etag") ?? "" };
  }

  /**
   * Sets the policy.
   * @throws TailnetApiError if the current one is no longer the version with this ETag
   */
  async replacePolicy(text: string, etag: string): Promise<void> {
    const headers = { "content-type": "application/hujson", "if-match": etag };
    await this.http.request("POST", this.path("acl"), "policy_file", { headers, body: text });
  }

  /** Validates a policy without setting it. */
  async validatePolicy(text: string): Promise<PolicyValidation> {
    const headers = { "content-type": "application/hujson" };
    const more = { headers, body: text };
    const response = await this.http.request(
      "POST",
      this.path("acl/validate"),
      "policy_file",
      more,
    );
    this.http.require("policy_file");
    const validation = validationSchema.safeParse(await jsonOf(response));
    if (!validation.success) return { fault: undefined, warnings: [] };
    const { message, data } = validation.data;
    const textsOf = (kind: "errors" | "warnings"): string[] =>
      (data ?? []).flatMap((one) => {
        const texts = one[kind] ?? [];
        return texts.length === 0 ? [] : [`${one.user}: ${texts.join(", ")}`];
      });
    const [errors, warnings] = [textsOf("errors"), textsOf("warnings")];
    // Warnings alone come with a message too, but the policy is valid.
    const isFault = message !== "" && (errors.length > 0 || warnings.length === 0);
    const fault = isFault ? [message, ...errors].join("; ").slice(0, 600) : undefined;
    return { fault, warnings };
  }

  /**
   * Checks whether auth keys can be created.
   * @throws TailnetApiError if not, as far as that can be known
   */
  async allowsKeys(): Promise<true> {
    await this.http.request("GET", this.path("keys"), "auth_keys");
    this.http.require("auth_keys");
    return true;
  }

  /**
   * Returns the auth keys that are no longer valid. The API still lists a revoked key, with `revoked` and `invalid`. An
   * unknown key (404) counts as invalid too, as in Tailscale's provider.
   */
  async goneKeys(ids: readonly string[]): Promise<string[]> {
    const found = await Promise.all(
      ids.map(async (id) => ((await this.isKeyValid(id)) ? [] : [id])),
    );
    return found.flat();
  }

  private async isKeyValid(id: string): Promise<boolean> {
    try {
      const path = this.path(`keys/${encodeURIComponent(id)}`);
      const answer = await jsonOf(await this.http.request("GET", path, "auth_keys"));
      const key = keySchema.safeParse(answer);
      // A response without these fields does not prove that the key is invalid.
      return !key.success || !(key.data.invalid || Date.parse(key.data.revoked ?? "") > 0);
    } catch (error) {
      if (error instanceof TailnetApiError && error.status === 404) return false;
      throw error;
    }
  }

  /** Returns when the API key expires. It is undefined for other credentials, and if the API does not tell. */
  async ownExpiry(): Promise<string | undefined> {
    const { credentials } = this.access;
    const id = credentials.kind === "key" && /^tskey-api-(\w+)-/.exec(credentials.key)?.[1];
    if (!id) return undefined;
    try {
      const response = await this.http.request("GET", this.path(`keys/${id}`), "auth_keys");
      const { created, expires } = authKeySchema.safeParse(await jsonOf(response)).data ?? {};
      // A person's key lasts a day at least. A shorter one is an OAuth client's, and a program renews it.
      const isBrief = Date.parse(expires ?? "") - Date.parse(created ?? "") < 12 * 3_600_000;
      return isBrief ? undefined : (expires ?? undefined);
    } catch (error) {
      if (error instanceof TailnetApiError) return undefined;
      throw error;
    }
  }

  /** Returns the auth keys that may still be valid. A key is requested individually if the list has no details. */
  async authKeys(): Promise<AuthKey[]> {
    const read = async (path: string): Promise<unknown> =>
      jsonOf(await this.http.request("GET", this.path(path), "auth_keys"));
    const list = z.object({ keys: listOf(authKeySchema) }).safeParse(await read("keys?all=true"));
    if (!list.success)
      throw new TailnetApiError("the Tailscale API gave a list of keys that cannot be read", 200);
    const keys: AuthKey[] = [];
    for (const key of list.data.keys) {
      const isBare = !key.description && !key.expires;
      const whole = isBare
        ? authKeySchema.safeParse(await read(`keys/${encodeURIComponent(key.id)}`))
        : null;
      keys.push(whole?.success ? whole.data : key);
    }
    return keys.filter(({ keyType, invalid }) => (keyType ?? "auth") === "auth" && !invalid);
  }

  /** Deletes a key, and succeeds if it no longer exists. */
  async deleteKey(id: string): Promise<void> {
    await this.remove(this.path(`keys/${encodeURIComponent(id)}`), "auth_keys");
  }

  async dns(): Promise<LiveDns> {
    const response = await this.http.request("GET", this.path("dns/configuration"), "dns");
    const parsed = dnsSchema.safeParse(await jsonOf(response));
    if (!parsed.success)
      throw new TailnetApiError("the Tailscale API gave DNS settings that cannot be read", 200);
    const { nameservers, splitDNS, searchPaths, preferences } = parsed.data;
    const split = Object.entries(splitDNS ?? {}).flatMap(([domain, servers]) =>
      servers && servers.length > 0 ? [[domain, servers] as const] : [],
    );
    return {
      magicDns: preferences?.magicDNS === true,
      nameservers: (nameservers ?? []).map(({ address }) => address),
      searchPaths: searchPaths ?? [],
      overrideLocalDns: preferences?.overrideLocalDNS === true,
      splitDns: Object.fromEntries(split),
      withExitNode: (nameservers ?? [])
        .filter(({ useWithExitNode }) => useWithExitNode)
        .map(({ address }) => address),
    };
  }

  /** Returns whether the tailnet's settings say that the policy is kept elsewhere, as with GitOps. */
  async isPolicyExternal(): Promise<boolean> {
    const response = await this.http.request("GET", this.path("settings"), "policy_file");
    return z.object({ aclsExternallyManagedOn: z.literal(true) }).safeParse(await jsonOf(response))
      .success;
  }

  /** Returns the tailnet's own devices. */
  async devices(): Promise<Device[]> {
    return (await this.allDevices()).filter(({ isExternal }) => isExternal !== true);
  }

  /** Returns the devices, with those that other tailnets share with this one. */
  async allDevices(): Promise<Device[]> {
    const response = await this.http.request(
      "GET",
      this.path("devices?fields=all"),
      "devices:core",
    );
    const parsed = z.object({ devices: listOf(deviceSchema) }).safeParse(await jsonOf(response));
    if (parsed.success) return parsed.data.devices;
    throw new TailnetApiError("the Tailscale API gave a list of devices that cannot be read", 200);
  }

  /**
   * Deletes a device, and succeeds if it no longer exists.
   * @param id node ID, or the older number
   */
  async deleteDevice(id: string): Promise<void> {
    await this.remove(`/device/${encodeURIComponent(id)}`, "devices:core");
  }

  private async remove(path: string, scope: string): Promise<void> {
    try {
      await this.http.request("DELETE", path, scope);
    } catch (error) {
      if (!(error instanceof TailnetApiError) || error.status !== 404) throw error;
    }
  }

  private path(words: string): string {
    return `/tailnet/${encodeURIComponent(this.access.tailnet)}/${words}`;
  }
}
