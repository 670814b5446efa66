/** The lab's Cloudflare account and API. A simulated machine is connected while it is on and has a valid token. */

import { type Application, domainsOf } from "../../../lab/cloudflare/account/access";
import { Account } from "../../../lab/cloudflare/account/account";
import { type Tunnel, tunnelToken } from "../../../lab/cloudflare/account/tunnels";
import { apiServer } from "../../../lab/cloudflare/api/server";
import { Connectors } from "../../../lab/cloudflare/edge/connectors";
import { TUNNEL_DOMAIN } from "../../../lab/cloudflare/names";
import { type Machine } from "./machine";

export const API_TOKEN = "t".repeat(40);

export class Cloudflare {
  readonly account = new Account();
  readonly server;

  constructor(private readonly machines: readonly Machine[]) {
    const { account } = this;
    account.tokens.push({ id: account.id, value: API_TOKEN, permissions: "all" });
    const connectors = Object.assign(new Connectors(account) as object, {
      of: (id: string) => this.connections(id),
    });
    this.server = apiServer(account, connectors as unknown as Connectors).server;
  }

  get tunnels(): Tunnel[] {
    return [...this.account.tunnels.values()].filter(({ deletedAt }) => deletedAt === null);
  }

  /** Returns the tunnel that accepts a token of this machine. */
  tunnelOf(machine: Machine, file = "tunnel-token"): Tunnel | undefined {
    const token = machine.secret(file)?.trim();
    return this.tunnels.find((tunnel) => tunnelToken(this.account.id, tunnel) === token);
  }

  /** Returns the names that lead to a tunnel. */
  namesOf(tunnel: Tunnel | undefined): string[] {
    return [...this.account.records.values()]
      .filter(({ proxied, content }) => proxied && content === `${tunnel?.id}.${TUNNEL_DOMAIN}`)
      .map(({ name }) => name);
  }

  guardOf(name: string): Application | undefined {
    return [...this.account.applications.values()].find((one) => domainsOf(one).includes(name));
  }

  /** Returns whether Access admits a machine's service token to a name. */
  admits(machine: Machine, name: string): boolean {
    const { serviceTokens, policies } = this.account;
    const file = machine.secret("access-token.json");
    const token = [...serviceTokens.values()].find((one) => file?.includes(one.clientSecret));
    const rules = this.guardOf(name)?.policies.map(({ id }) => policies.get(id)?.include);
    return token !== undefined && JSON.stringify(rules ?? []).includes(token.id);
  }

  private connections(id: string): [object, object][] {
    const openedAt = new Date().toISOString();
    const tunnel = this.tunnels.find((one) => one.id === id);
    if (!tunnel) return [];
    const token = tunnelToken(this.account.id, tunnel);
    return this.machines.flatMap((machine, number) => {
      const tokens = ["tunnel-token", "entry-token"].map((file) => machine.secret(file)?.trim());
      if (!tokens.includes(token) || !machine.isOn) return [];
      tunnel.activeAt ??= openedAt;
      return [0, 1, 2, 3].map((index): [object, object] => [
        { id: `${number}-${index}`, openedAt, originIp: "203.0.113.1", configure() {}, end() {} },
        { connector: `connector-${number}`, version: "2026.8.2", arch: "linux_amd64", index },
      ]);
    });
  }
}
