/** Finds, removes and masks the credentials in URLs such as `https://user:password@host/`, here called logins. */

export interface UrlLogin {
  /** The address without its login. */
  readonly address: string;
  readonly user: string;
  /** Is empty if the user name itself is an access token. */
  readonly password: string;
}

/** Matches a login up to the last `@` before the path. */
const WELL_FORMED = String.raw`[^\s/?#"<>]+`;
/**
 * Matches a login whose password has a `/`, `?` or `#` that is not percent-encoded. A port after the colon does not
 * match.
 */
const UNENCODED = String.raw`[^\s/?#"<>:@[]*:(?!\d+[/?#,;)'"])[^\s"]{1,512}?(?=@[^\s@/]*(?:[\s/]|$))`;
const ADDRESS = new RegExp(
  String.raw`([a-z][a-z0-9+.-]{0,20}://)(${WELL_FORMED}|${UNENCODED})@(?=([^\s"<>]{0,2048}))`,
  "gi",
);

/**
 * Returns whether a login is secret. Over HTTP, a user name without a password is usually a token; in `ssh://git@host`
 * it is only a name.
 */
function isSecret(scheme: string, login: string): boolean {
  return login.includes(":") || /https?:\/\/$/i.test(scheme);
}

/** Replaces the login of every address in a text with `****`. Use it wherever an address is printed. */
export function maskLogins(text: string): string {
  if (!text.includes("@")) return text;
  return text.replace(ADDRESS, (whole, scheme: string, login: string) =>
    isSecret(scheme, login) ? `${scheme}****@` : whole,
  );
}

export const hasLogin = (text: string): boolean => maskLogins(text) !== text;

/** Removes the logins from all URLs in a text. Returns the remaining text and the percent-decoded logins. */
export function splitLogins(text: string): { readonly text: string; readonly logins: UrlLogin[] } {
  const logins: UrlLogin[] = [];
  const rest = text.replace(
    ADDRESS,
    (whole, scheme: string, login: string, hostAndPath: string) => {
      if (!isSecret(scheme, login)) return whole;
      const [user = "", ...password] = login.split(":");
      const prefix = /ssh:\/\/$/i.test(scheme) ? `${scheme}${user}@` : scheme;
      logins.push({
        address: prefix + hostAndPath,
        user: decode(user),
        password: decode(password.join(":")),
      });
      return prefix;
    },
  );
  return { text: rest, logins };
}

/** Decodes percent escapes. A `%` that starts no escape stands for itself, as it does for git, pip and curl. */
function decode(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, (escapes) =>
    Buffer.from(escapes.replaceAll("%", ""), "hex").toString(),
  );
}

/**
 * Percent-encodes white space, double quotes and angle brackets in a login, because they would be taken for the URL's
 * end.
 */
export function encodeLogin(address: string): string {
  return address.replace(/(?<=^[\w+.-]+:\/\/)[^/]*@/, (login) =>
    login.replace(/[\s"<>]/g, encodeURIComponent),
  );
}
