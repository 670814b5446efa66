/** A stack with the lab's Tailscale on loopback, and hosts that cannot be logged in to. */

import { API_KEY, TailnetLoopback } from "../lab/tailnet/loopback";
import { HostlessStack } from "./hostlessStack";

/** Returns the keys of a stack that uses this tailnet. */
export const tailnetConfig = ({ url }: TailnetLoopback, settings: object) => ({
  "tailscale:baseUrl": url,
  "tailscale:apiKey": API_KEY,
  "p2p:tailnet": { version: "1.106.7", sha256: { x86_64: "0".repeat(64) }, ...settings },
});

export class TailnetStack extends HostlessStack {
  /** `p2p:tailnet`, without the settings that are always present. */
  settings: Record<string, unknown> = {};

  private constructor(
    readonly tailnet: TailnetLoopback,
    folder: string,
  ) {
    super(folder);
  }

  static async start(): Promise<TailnetStack> {
    const folder = HostlessStack.makeFolder("tailnet-stack-");
    const stack = new TailnetStack(await TailnetLoopback.start(), folder);
    await stack.init();
    return stack;
  }

  override async close(): Promise<void> {
    await this.tailnet.close();
    await super.close();
  }

  protected base(): Record<string, unknown> {
    return tailnetConfig(this.tailnet, this.settings);
  }
}
