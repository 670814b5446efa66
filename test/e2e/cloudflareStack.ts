/** A stack with the lab's Cloudflare on loopback, and hosts that cannot be logged in to. */

import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { API_TOKEN, Loopback } from "../lab/cloudflare/loopback";
import { HostlessStack } from "./hostlessStack";

export const STACK_SECRET = "planted-cloudflare-secret-9c41";

export class CloudflareStack extends HostlessStack {
  /** `p2p:cloudflare`, without the settings that are always present. */
  settings: Record<string, unknown> = {};

  private constructor(
    readonly cloudflare: Loopback,
    folder: string,
  ) {
    super(folder);
  }

  static async start(): Promise<CloudflareStack> {
    const folder = HostlessStack.makeFolder("cloudflare-stack-");
    const stack = new CloudflareStack(await Loopback.start(), folder);
    await stack.init();
    return stack;
  }

  override async close(): Promise<void> {
    await this.cloudflare.close();
    await super.close();
  }

  /** Names of the objects at Cloudflare. */
  async names(): Promise<Record<"tunnels" | "records" | "access", string[]>> {
    const state = (await this.cloudflare.admin("GET", "/state")) as Record<
      string,
      { name: string; deletedAt?: string | null }[]
    >;
    const of = (key: string): string[] =>
      (state[key] ?? [])
        .filter(({ deletedAt }) => !deletedAt)
        .map(({ name }) => name)
        .sort();
    return {
      tunnels: of("tunnels"),
      records: of("records"),
      access: ["applications", "policies", "serviceTokens"].map(
        (kind) => `${state[kind]?.length ?? 0} ${kind}`,
      ),
    };
  }

  protected override env(): NodeJS.ProcessEnv {
    return {
      ...super.env(),
      CLOUDFLARE_API_TOKEN: API_TOKEN,
      LAB_CLOUDFLARE_BACKOFF_MS: "5",
      ...this.environment,
    };
  }

  protected base(): Record<string, unknown> {
    const digest = "0".repeat(64);
    return {
      "cloudflare:baseUrl": this.cloudflare.apiUrl,
      "p2p:cloudflareSecret": STACK_SECRET,
      "p2p:cloudflare": {
        accountId: LAB_ACCOUNT_ID,
        zone: LAB_ZONE,
        cloudflared: { version: "2026.8.2", sha256: { x86_64: digest, aarch64: digest } },
        ...this.settings,
      },
    };
  }
}
