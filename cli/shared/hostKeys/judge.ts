/** Compares a host's key with the recorded one. */

import { type ScanResult } from "../../../components/host/connector";
import {
  fingerprint,
  formatHostKey,
  type HostKey,
  parseHostKey,
} from "../../../components/ssh/hostKey";
import { type Connection } from "../../../hosts/plan/types";

export interface ShownKey {
  readonly type: string;
  /** Has the form `SHA256:…`. */
  readonly fingerprint: string;
}

export type KeyJudgement =
  /** No key is recorded yet. */
  | { readonly outcome: "new"; readonly key: string; readonly shown: ShownKey }
  | { readonly outcome: "unchanged"; readonly shown: ShownKey }
  /** Another key is recorded. It is replaced only on request. */
  | { readonly outcome: "changed"; readonly shown: ShownKey; readonly recorded: ShownKey }
  | {
      readonly outcome: "replaced";
      readonly key: string;
      readonly shown: ShownKey;
      readonly recorded: ShownKey;
    }
  | { readonly outcome: "not-reached"; readonly reason: string; readonly address?: string };

export function judge(
  scan: ScanResult,
  connection: Pick<Connection, "host" | "port" | "hostKey"> | undefined,
  replace: boolean,
): KeyJudgement {
  if (!scan.ok) {
    const address = connection && `${connection.host}, port ${connection.port}`;
    return { outcome: "not-reached", reason: scan.reason, ...(address && { address }) };
  }
  const shown = describe(scan.key);
  const recordedKey = connection?.hostKey ? parseHostKey(connection.hostKey) : undefined;
  const key = formatHostKey(scan.key);
  if (!recordedKey) return { outcome: "new", key, shown };
  if (recordedKey.bytes.equals(scan.key.bytes)) return { outcome: "unchanged", shown };
  const recorded = describe(recordedKey);
  return replace
    ? { outcome: "replaced", key, shown, recorded }
    : { outcome: "changed", shown, recorded };
}

function describe(key: HostKey): ShownKey {
  return { type: key.type, fingerprint: fingerprint(key) };
}
