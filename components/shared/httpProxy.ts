/** The proxy of the operator's machine: HTTPS_PROXY, HTTP_PROXY and NO_PROXY, which Node's fetch ignores. */

import { isIP } from "node:net";
import { contains } from "./addressRanges";

/** Hosts that are never reached through a proxy, which would look for them on its own machine. */
const LOCAL = ["localhost", "127.0.0.1", "::1"];

/** Reads a variable, in upper case first, as the Pulumi CLI and its plugins do. */
const variable = (name: string, env: NodeJS.ProcessEnv): string =>
  (env[name] || env[name.toLowerCase()] || "").trim();

export const hasProxy = (env: NodeJS.ProcessEnv): boolean =>
  variable("HTTPS_PROXY", env) !== "" || variable("HTTP_PROXY", env) !== "";

/**
 * @returns undefined for a direct connection
 * @throws TypeError if the variable names no HTTP proxy
 */
export function proxyFor(target: URL, env: NodeJS.ProcessEnv): URL | undefined {
  const isSecure = target.protocol === "https:";
  const name = isSecure ? "HTTPS_PROXY" : "HTTP_PROXY";
  const value = variable(name, env);
  const host = target.hostname.replace(/^\[|\]$/g, "");
  const port = target.port || (isSecure ? "443" : "80");
  const exceptions = variable("NO_PROXY", env)
    .toLowerCase()
    .split(/[,\s]+/);
  if (value === "" || [...LOCAL, ...exceptions].some((entry) => matches(entry, host, port)))
    return undefined;
  const url = value.includes("://") ? value : `http://${value}`;
  // The value is not quoted, because it may have a password.
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw new TypeError(`${name}: expected the http:// or https:// address of a proxy`);
  return new URL(url);
}

/** @param entry `*`, a domain with its subdomains, an address or a range; all but a range may have a port */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === "*") return true;
  const [, bracketed, plain, onlyPort] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(entry) ?? [];
  if (onlyPort !== undefined && onlyPort !== port) return false;
  const name = bracketed ?? plain ?? entry;
  if (isIP(host) !== 0) return contains(name, host);
  const domain = name.replace(/^\*?\./, "");
  return domain !== "" && (host === domain || host.endsWith(`.${domain}`));
}
