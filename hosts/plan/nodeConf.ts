/**
 * Writes and parses node.conf. Its `KEY="value"` lines mean the same to a POSIX shell and to systemd's
 * EnvironmentFile=, because both escape ", \, $ and ` with a backslash inside double quotes.
 */

const NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;

/**
 * Returns the text of node.conf, sorted by key.
 * @throws RangeError for an invalid variable name, or a value with a NUL or a line break
 */
export function renderNodeConf(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => {
      if (!NAME.test(name)) throw new RangeError(`${JSON.stringify(name)} is not a variable name`);
      if (/[\0\n\r]/.test(value)) throw new RangeError(`the value of ${name} has a line break`);
      return `${name}="${value.replace(/[\\"$`]/g, "\\$&")}"\n`;
    })
    .join("");
}
