/** Predicts how the daemon's parser, PyYAML's safe loader (YAML 1.1), reads an unquoted value (a plain scalar). */

/** Describes a value as the daemon reads it. `text` is how Python would print it. */
export interface PlainWord {
  readonly kind: "text" | "null" | "boolean" | "number" | "date" | "unreadable";
  readonly text: string;
}

const BOOLEAN = /^(?:yes|Yes|YES|no|No|NO|true|True|TRUE|false|False|FALSE|on|On|ON|off|Off|OFF)$/;
const NULL = /^(?:~|null|Null|NULL|)$/;
const FLOAT =
  /^(?:[-+]?[0-9][0-9_]*\.[0-9_]*(?:[eE][-+][0-9]+)?|\.[0-9][0-9_]*(?:[eE][-+][0-9]+)?|[-+]?[0-9][0-9_]*(?::[0-5]?[0-9])+\.[0-9_]*|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;
const INTEGER =
  /^[-+]?(?:0b[0-1_]+|0[0-7_]+|0|[1-9][0-9_]*|0x[0-9a-fA-F_]+|[1-9][0-9_]*(?::[0-5]?[0-9])+)$/;
const DATE =
  /^(\d{4})-(\d\d?)-(\d\d?)(?:(?:[Tt]|[ \t]+)(\d\d?):(\d\d):(\d\d)(?:\.\d*)?(?:[ \t]*(?:Z|[-+](\d\d?)(?::(\d\d))?))?)?$/;
/** Matches a date without a time. PyYAML takes it for a date only if month and day have two digits each. */
const DATE_ONLY = /^\d{4}-\d\d?-\d\d?$/;
/** Python refuses to convert longer decimal texts to integers. */
const MAX_DIGITS = 4300;

/** Only words that start like this can be something other than a string. */
const SPECIAL_START = /^[-+.0-9~=<yYnNtTfFoO]/;

/** Returns the type and value that PyYAML gives to an unquoted scalar. */
export function readPlainWord(source: string): PlainWord {
  if (source !== "" && !SPECIAL_START.test(source)) return { kind: "text", text: source };
  if (BOOLEAN.test(source))
    return { kind: "boolean", text: /^(?:yes|true|on)$/i.test(source) ? "True" : "False" };
  if (NULL.test(source)) return { kind: "null", text: "None" };
  if (FLOAT.test(source)) return { kind: "number", text: floatText(source.replace(/_/g, "")) };
  if (INTEGER.test(source)) return readInteger(source.replace(/_/g, ""));
  const date = DATE.exec(source);
  if (date && (!DATE_ONLY.test(source) || source.length === "YYYY-MM-DD".length))
    return { kind: isDate(date) ? "date" : "unreadable", text: source };
  // `=` and `<<` are special in YAML 1.1, and the safe loader has no value for them.
  const isReserved = source === "=" || source === "<<";
  return { kind: isReserved ? "unreadable" : "text", text: source };
}

function readInteger(digits: string): PlainWord {
  const sign = digits.startsWith("-") ? "-" : "";
  const body = digits.replace(/^[-+]/, "");
  const unreadable: PlainWord = { kind: "unreadable", text: digits };
  const number = (value: bigint): PlainWord => ({
    kind: "number",
    text: `${value === 0n ? "" : sign}${value}`,
  });
  if (body.length > MAX_DIGITS) return unreadable;
  if (body.includes(":")) return number(BigInt(sexagesimal(body)));
  if (/^0[bx]$/.test(body)) return unreadable;
  if (/^0[0-7]+$/.test(body)) return number(BigInt(`0o${body.slice(1)}`));
  return number(BigInt(body));
}

function floatText(text: string): string {
  const lower = text.toLowerCase();
  if (lower.endsWith(".inf")) return lower.startsWith("-") ? "-inf" : "inf";
  if (lower === ".nan") return "nan";
  const sign = lower.startsWith("-") ? -1 : 1;
  const value = lower.includes(":")
    ? sign * sexagesimal(lower.replace(/^[-+]/, ""))
    : Number(lower);
  return Number.isInteger(value) && Math.abs(value) < 1e16 ? `${value}.0` : String(value);
}

/** Reads `1:30` as 90, as YAML 1.1 does. */
function sexagesimal(text: string): number {
  return text.split(":").reduce((sum, part) => sum * 60 + Number(part), 0);
}

function isDate([, ...parts]: RegExpExecArray): boolean {
  const [year, month, day, hour, minute, second, zoneHour, zoneMinute] = parts.map((part) =>
    Number(part ?? 0),
  ) as [number, number, number, number, number, number, number, number];
  // Leap years repeat every 400 years. The shift avoids the years 0 to 99, which Date.UTC reads as 19xx.
  const daysInMonth = new Date(Date.UTC(2000 + (year % 400), month, 0)).getUTCDate();
  return (
    year >= 1 &&
    month >= 1 &&
    month <= 12 &&
    day >= 1 &&
    day <= daysInMonth &&
    hour < 24 &&
    minute < 60 &&
    second < 60 &&
    zoneHour * 60 + zoneMinute < 24 * 60
  );
}
