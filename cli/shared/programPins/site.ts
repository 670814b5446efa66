/** Sends requests to a vendor's site or a mirror. */

import { tokensIn, withoutTokens } from "../../../components/host/urlCredentials";
import { sendRequest } from "../../../components/shared/http";
import { encodeLogin, splitLogins } from "../../../hosts/logins";

/** Says why a program cannot be pinned, in one sentence without logins. */
export class PinError extends Error {
  override readonly name = "PinError";
}

const DEADLINE_MS = 20_000;

export class Site {
  /** The site's address for messages, without its secrets. */
  readonly url: string;
  readonly #url: string;
  readonly #authorization: string | undefined;

  /**
   * Takes the login out of `url`, if it has one. Otherwise `token` is sent.
   * @param isEncrypted true if `url` is an encrypted setting, whose path may have a token
   */
  constructor(url: string, token?: string, isEncrypted = false) {
    const { text, logins } = splitLogins(encodeLogin(url));
    const [login] = logins;
    this.#url = text.replace(/\/+$/, "");
    this.url = withoutTokens(this.#url, isEncrypted ? tokensIn(text, login !== undefined) : []);
    this.#authorization = login
      ? `Basic ${Buffer.from(`${login.user}:${login.password}`).toString("base64")}`
      : token && `Bearer ${token}`;
  }

  /**
   * Sends a request, and follows redirects. fetch drops the login when one leads to another server.
   * @returns a response with any status
   * @throws PinError without one
   */
  async send(path: string, accept = "*/*", deadline = DEADLINE_MS): Promise<Response> {
    const authorization = this.#authorization;
    const headers = { accept, ...(authorization ? { authorization } : {}) };
    try {
      return await sendRequest(`${this.#url}/${path}`, { headers, deadline });
    } catch (error) {
      const { name, message, cause } = error as Error & { cause?: Error & { code?: string } };
      const why =
        name === "TimeoutError" ? "no answer in time" : (cause?.code ?? cause?.message ?? message);
      throw new PinError(`${this.url}/${path} cannot be fetched: ${why}`);
    }
  }

  /**
   * Returns the text of a folder listing or of a file, or undefined if there is none. Servers that list no folders
   * answer 403, and buckets do so for a missing file too.
   * @throws PinError for any other failure
   */
  async optionalText(path: string, accept?: string): Promise<string | undefined> {
    const response = await this.send(path, accept);
    if (response.ok) return response.text();
    if (response.status === 403 || response.status === 404) return undefined;
    throw this.refusal(path, response);
  }

  refusal(path: string, { status }: Response): PinError {
    const meaning = status === 401 ? ": the login is missing or wrong" : "";
    return new PinError(`${this.url}/${path} answers ${status}${meaning}`);
  }
}
