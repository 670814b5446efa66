/** Explains failed API requests: with the service's own reason, and without the request's credentials. Pure. */

import { singleLine } from "./untrusted";

const MAX_REASON = 200;
/** Names of headers and form fields that carry credentials. */
const SECRET_NAME = /authorization|token|secret|key|jwt|password/i;
/** Masking shorter values would garble the message, and no service issues such keys. */
const MIN_SECRET = 6;

export interface RequestSecrets {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | URLSearchParams;
}

export const isSecretName = (name: string): boolean => SECRET_NAME.test(name);

/** Masks the request's credentials, which services and proxies may quote in an error. */
export function maskCredentials(text: string, { headers = {}, body }: RequestSecrets): string {
  const fields = [...Object.entries(headers), ...(body instanceof URLSearchParams ? body : [])];
  return fields
    .filter(([name]) => isSecretName(name))
    .flatMap(([, value]) => secretsIn(value.trim()))
    .filter((secret) => secret.length >= MIN_SECRET)
    .flatMap((secret) => [secret, encodeURIComponent(secret), secret.replaceAll("/", "\\/")])
    .reduce((masked, secret) => masked.replaceAll(secret, "****"), text);
}

function secretsIn(value: string): string[] {
  const [, scheme = "", token = value] = /^(basic|bearer|token) +(.*)$/i.exec(value) ?? [];
  if (scheme.toLowerCase() !== "basic") return [token];
  return [token, ...Buffer.from(token, "base64").toString().split(":")];
}

/** Returns the reason in the body of an error response, on one line; empty if it has none, or is an HTML page. */
export function serviceReason(body: string): string {
  try {
    return reasonIn(JSON.parse(body));
  } catch {
    return /^\s*[<{[]/.test(body) ? "" : shorten(body);
  }
}

/**
 * Returns the reason like `serviceReason`, from a parsed body.
 * @param mask gets the whole text, because it may not recognize a secret that is cut
 */
export function reasonIn(body: unknown, mask = (text: string): string => text): string {
  return shorten(mask(messagesIn(body).join("; ")));
}

const shorten = (text: string): string => singleLine(text).trim().slice(0, MAX_REASON);

/** Keys that may hold the message, the most specific first: Vast.ai has a code in `error` and the text in `msg`. */
const MESSAGE_KEYS = ["message", "msg", "detail", "error_description", "error", "title"];

function messagesIn(value: unknown): string[] {
  if (typeof value === "string") return value.trim() === "" ? [] : [value];
  if (Array.isArray(value)) return value.flatMap(messagesIn);
  if (typeof value !== "object" || value === null) return [];
  const fields = value as Readonly<Record<string, unknown>>;
  const candidates = [
    fieldErrors(fields["message"]),
    ...MESSAGE_KEYS.map((key) => messagesIn(fields[key])),
  ];
  const main = candidates.find(({ length }) => length > 0) ?? [];
  return [...main, ...messagesIn(fields["errors"])];
}

/** Reads errors by field, as GitLab reports invalid input: `{"title": ["is too long"]}`. */
function fieldErrors(value: unknown): string[] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([field, errors]) =>
    messagesIn(errors).map((error) => `${field} ${error}`),
  );
}

/** Returns why `sendRequest` got no response. fetch puts the reason into `cause`. */
export function whyNoAnswer(error: unknown): string {
  const { name, message, cause } = error as Partial<Error>;
  if (name === "TimeoutError") return "no answer in time";
  const { code, message: detail } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  // The HTTP client's own codes explain nothing: "UND_ERR_SOCKET: other side closed".
  return (code?.startsWith("UND_ERR") ? undefined : code) ?? detail ?? message ?? "no answer";
}
