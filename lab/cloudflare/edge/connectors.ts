import { type Account } from "../account/account";
import { type Tunnel } from "../account/tunnels";
import { type Connection } from "./connection";
import { type Registration, type Verdict } from "./registrar";

/** A connection as the API returns it. */
export interface ConnectionView {
  readonly id: string;
  readonly uuid: string;
  readonly client_id: string;
  readonly client_version: string;
  readonly colo_name: string;
  readonly opened_at: string;
  readonly origin_ip: string;
}

/** A connector's connections are spread over two data centres. */
const placeOf = (index: number): string => `lab0${1 + (index % 2)}`;

/** The registered connections of all tunnels. */
export class Connectors {
  /** False: the edge refuses connectors (a fault). */
  isOpen = true;
  private readonly registered = new Map<Connection, Registration>();

  constructor(private readonly account: Account) {}

  /** Accepts or refuses connectors. Refusing also disconnects the present ones. */
  setOpen(isOpen: boolean): void {
    this.isOpen = isOpen;
    if (!isOpen) this.end();
  }

  /** Returns a random connection of a tunnel. */
  pick(tunnelId: string): Connection | undefined {
    const all = this.of(tunnelId);
    return all[Math.floor(Math.random() * all.length)]?.[0];
  }

  connectionsOf(tunnelId: string): ConnectionView[] {
    return this.of(tunnelId).map(([{ id, openedAt, originIp }, { connector, version, index }]) => ({
      id,
      uuid: id,
      client_id: connector,
      client_version: version,
      colo_name: placeOf(index),
      opened_at: openedAt,
      origin_ip: originIp,
    }));
  }

  /** A tunnel's connectors as the API returns them. */
  clientsOf(tunnelId: string): Record<string, unknown>[] {
    const clients = new Map(this.of(tunnelId).map(([, client]) => [client.connector, client]));
    return [...clients].map(([id, { version, arch }]) => {
      const conns = this.connectionsOf(tunnelId).filter(({ client_id }) => client_id === id);
      return { id, version, arch, run_at: conns[0]?.opened_at, conns };
    });
  }

  /** Disconnects a tunnel's connectors, or one of them. */
  disconnect(tunnelId: string, connectorId?: string): void {
    for (const [connection, { connector }] of this.of(tunnelId))
      if ((connectorId ?? connector) === connector) connection.end();
  }

  pushConfiguration({ id, configSrc, configuration }: Tunnel): void {
    if (configSrc !== "cloudflare") return;
    for (const [connection] of this.of(id)) connection.configure(configuration);
  }

  register(connection: Connection, asked: Registration): Verdict {
    const { account } = this;
    const tunnel = account.tunnels.get(asked.tunnel);
    if (!this.isOpen) return { error: "the lab's edge takes no connectors", retry: true };
    if (tunnel?.deletedAt !== null || asked.account !== account.id)
      return { error: "Unauthorized: Failed to get tunnel" };
    if (asked.secret !== tunnel.secret) return { error: "Unauthorized: Invalid tunnel secret" };
    const others = this.clientsOf(tunnel.id).filter(({ id }) => id !== asked.connector);
    if (others.length >= account.limits.replicas)
      return { error: "the tunnel has as many replicas as it can have", retry: true };
    this.registered.set(connection, asked);
    tunnel.activeAt ??= connection.openedAt;
    const tunnelIsRemotelyManaged = tunnel.configSrc === "cloudflare";
    if (tunnelIsRemotelyManaged) connection.configure(tunnel.configuration);
    return { uuid: connection.id, location: placeOf(asked.index), tunnelIsRemotelyManaged };
  }

  /** Sends no more requests over a connection. */
  unregister(connection: Connection): void {
    const tunnel = this.account.tunnels.get(this.registered.get(connection)?.tunnel ?? "");
    this.registered.delete(connection);
    if (tunnel && this.of(tunnel.id).length === 0) tunnel.inactiveAt = new Date().toISOString();
  }

  end(): void {
    for (const connection of this.registered.keys()) connection.end();
  }

  private of(tunnelId: string): [Connection, Registration][] {
    return [...this.registered].filter(
      ([{ isAlive }, { tunnel }]) => isAlive && tunnel === tunnelId,
    );
  }
}
