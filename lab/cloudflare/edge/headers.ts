import {
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from "node:http";
import { CREDENTIAL_HEADERS } from "./access";

/** Hop-by-hop headers (RFC 9110, section 7.6.1). */
const HOP_BY_HOP = [
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
];

/** cloudflared packs the origin's headers into this one, as `name:value;…` with both parts in base64. */
const ORIGIN_HEADERS = "cf-cloudflared-response-headers";

/** Returns the HTTP/2 headers for the connector, with the visitor's address and without credentials for the edge. */
export function toOrigin(
  request: IncomingMessage,
  address: string,
  ray: string,
): OutgoingHttpHeaders {
  const { headers } = request;
  const named = (headers.connection ?? "").split(",").map((name) => name.trim().toLowerCase());
  const dropped = [
    ...HOP_BY_HOP,
    ...named,
    ...CREDENTIAL_HEADERS,
    "expect",
    "host",
    "http2-settings",
  ];
  const kept = Object.entries(headers).filter(
    ([name]) => !dropped.includes(name) && !name.startsWith("cf-cloudflared-"),
  );
  return {
    ":method": request.method,
    ":path": request.url,
    ":authority": headers.host,
    ...Object.fromEntries(kept),
    "x-forwarded-for": [headers["x-forwarded-for"] ?? [], address].flat().join(),
    "x-forwarded-proto": "https",
    "cf-connecting-ip": address,
    "cf-ray": ray,
    "cf-visitor": '{"scheme":"https"}',
    "cdn-loop": "cloudflare; loops=1",
  };
}

/** Returns the headers for the visitor, each as a name and a value. */
export function toVisitor(answer: IncomingHttpHeaders, ray: string): string[][] {
  const dropped = [...HOP_BY_HOP, "", "server", "cf-ray"];
  const fromOrigin = String(answer[ORIGIN_HEADERS] ?? "")
    .split(";")
    .map((pair) => pair.split(":").map((part) => Buffer.from(part, "base64").toString("latin1")))
    .filter(([name = ""]) => !dropped.includes(name.toLowerCase()));
  return [...fromOrigin, ["Server", "cloudflare"], ["Cf-Ray", ray], ["Cf-Cache-Status", "DYNAMIC"]];
}
