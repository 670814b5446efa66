/**
 * Reads the tailnet's state before a run changes anything. Each result has either a value or the reason why it is
 * missing.
 */

import { type Device, type TailnetApi } from "./api";
import { type LiveDns } from "./dns";
import { TailnetApiError } from "./http";

export type ApiResult<T> =
  | { readonly value: T }
  | {
      readonly why: string;
      /** The API does not accept the credentials. */ readonly isRefused?: true;
    };

export interface TailnetSurvey {
  /** Text of the policy file. */
  readonly policy: ApiResult<string>;
  readonly devices: ApiResult<readonly Device[]>;
  /** The devices that other tailnets share with this one. @default none */
  readonly sharedIn?: readonly Device[];
  /** Whether auth keys can be made. */
  readonly keys: ApiResult<true>;
  /** IDs of keys for start scripts that are no longer valid. */
  readonly goneKeys: ApiResult<readonly string[]>;
  /** The DNS settings; null if the stack does not manage them. */
  readonly dns: ApiResult<LiveDns> | null;
  /** When the API key expires, if that is known. */
  readonly ownExpiry?: string;
}

const NO_CREDENTIALS =
  "there are no credentials for the Tailscale API (tailscale:apiKey, or tailscale:oauthClientId and oauthClientSecret)";

/**
 * Makes all requests in parallel.
 * @param api is null if there are no credentials
 * @param withDns says whether the stack manages the tailnet's DNS settings
 * @param keyIds names the start scripts' keys whose validity is checked
 */
export async function surveyTailnet(
  api: TailnetApi | null,
  withDns: boolean,
  keyIds: readonly string[] = [],
): Promise<TailnetSurvey> {
  if (api === null) {
    const nothing = { why: NO_CREDENTIALS };
    const dns = withDns ? nothing : null;
    return { policy: nothing, devices: nothing, keys: nothing, goneKeys: nothing, dns };
  }
  const [policy, all, keys, goneKeys, dns, ownExpiry] = await Promise.all([
    apiResultOf(api.policy()),
    apiResultOf(api.allDevices()),
    apiResultOf(api.allowsKeys()),
    apiResultOf(api.goneKeys(keyIds)),
    withDns ? apiResultOf(api.dns()) : null,
    api.ownExpiry(),
  ]);
  const sharedIn = "why" in all ? [] : all.value.filter(({ isExternal }) => isExternal);
  const devices = "why" in all ? all : { value: all.value.filter(({ isExternal }) => !isExternal) };
  return { policy, devices, sharedIn, keys, goneKeys, dns, ownExpiry };
}

/** Returns a request's result, or the API's reason why there is none. */
export async function apiResultOf<T>(answer: Promise<T>): Promise<ApiResult<T>> {
  try {
    return { value: await answer };
  } catch (error) {
    if (error instanceof TailnetApiError)
      return { why: error.message, ...(error.status === 401 && { isRefused: true as const }) };
    throw error;
  }
}
