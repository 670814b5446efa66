/**
 * Constants of the lab's Cloudflare. Account and zone are the same in every lab, because labs are isolated from each
 * other.
 */

/** 32 hexadecimal digits, like real ones. */
export const LAB_ACCOUNT_ID = "1ab0000000000000000000000000acc0";
export const LAB_ZONE_ID = "1ab000000000000000000000000020e0";
/** Reserved for documentation, so that it never resolves outside a lab. */
export const LAB_ZONE = "fleet.example";

/** Ports on the lab's own address. */
export const API_PORT = 8082;
export const EDGE_PORT = 443;
export const DNS_PORT = 53;
/** The TCP port for connectors. */
export const CONNECTOR_PORT = 7844;

/** Names that connectors resolve, and the name that they expect in the certificate. */
export const CONNECTOR_REGIONS = ["region1.v2.argotunnel.com", "region2.v2.argotunnel.com"];
export const CONNECTOR_SERVER_NAME = "h2.cftunnel.com";

/** Target of a tunnel's DNS record. */
export const TUNNEL_DOMAIN = "cfargotunnel.com";

/** Published limits of an account (developers.cloudflare.com/cloudflare-one/account-limits). */
export const DEFAULT_LIMITS = {
  tunnels: 1000,
  replicas: 25,
  records: 1000,
  applications: 500,
  domainsPerApplication: 5,
  serviceTokens: 50,
  policies: 500,
  /** API requests in five minutes; more are refused for five minutes. */
  requests: 1200,
};
export type Limits = typeof DEFAULT_LIMITS;
