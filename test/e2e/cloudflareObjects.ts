/** The objects in the Cloudflare account of a `CloudflareStack`, as its API shows them. */

import { LAB_ZONE } from "../../lab/cloudflare/names";
import { ACCOUNT, RECORDS } from "../lab/cloudflare/loopback";
import { type CloudflareStack } from "./cloudflareStack";

export const APPS = `${ACCOUNT}/access/apps`;
export const POLICIES = `${ACCOUNT}/access/policies`;
export const TOKENS = `${ACCOUNT}/access/service_tokens`;
export const TUNNELS = `${ACCOUNT}/cfd_tunnel`;
export const NOTHING = /Resources:\n\s+\d+ unchanged\n/;

export const name = (label: string): string => `${label}.${LAB_ZONE}`;
export const NAMES = ["g1", "h1", "h2", "p2p"].map(name);

export const WHOLE = {
  tunnels: NAMES,
  records: NAMES,
  applications: [`p2p ${LAB_ZONE} 1`],
  policies: [`p2p ${LAB_ZONE}`],
  tokens: [`p2p ${LAB_ZONE} 1`],
};
export const NONE = { tunnels: [], records: [], applications: [], policies: [], tokens: [] };

interface Listed {
  readonly id: string;
  readonly name: string;
  readonly deleted_at?: string | null;
}

export class CloudflareObjects {
  /** API paths of another owner's objects in the same account and zone. */
  theirs: readonly string[] = [];

  constructor(private readonly stack: CloudflareStack) {}

  /** Calls the API directly. @returns the result @throws Error for a refusal */
  async ask(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
    const { status, body: answer } = await this.stack.cloudflare.api(method, path, body);
    if (status !== 200) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
    return answer.result;
  }

  /** Creates an object. @returns its id */
  async make(path: string, body: object): Promise<string> {
    return String((await this.ask("POST", path, body))["id"]);
  }

  /** Ids of our objects by name, without the fleet's marker. */
  async ours(path: string): Promise<Record<string, string>> {
    const all = (await this.ask("GET", `${path}?per_page=100`)) as unknown as Listed[];
    const standing = all.filter(
      ({ id, deleted_at: end }) => !end && !this.theirs.includes(`${path}/${id}`),
    );
    return Object.fromEntries(
      standing.map((one) => [one.name.replace(/ [0-9a-f]{8}$/, ""), one.id]),
    );
  }

  async standing() {
    return {
      tunnels: Object.keys(await this.ours(TUNNELS)).sort(),
      records: Object.keys(await this.ours(RECORDS)).sort(),
      applications: Object.keys(await this.ours(APPS)),
      policies: Object.keys(await this.ours(POLICIES)),
      tokens: Object.keys(await this.ours(TOKENS)),
    };
  }
}

/** Runs a Pulumi command. @returns the output @throws Error if the command fails */
export async function must(stack: CloudflareStack, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await stack.pulumi(...args);
  if (code !== 0) throw new Error(`${args.join(" ")} ended with ${code}\n${stdout}\n${stderr}`);
  return stdout + stderr;
}
