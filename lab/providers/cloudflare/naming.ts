import { isMap, type Value, type ValueMap } from "../../engine/wire";

/** The API's names of properties, where they differ from the SDK's in more than camelCase. */
const API_NAMES: Readonly<Record<string, string>> = {
  // The Terraform bridge makes the names of lists plural.
  includes: "include",
  excludes: "exclude",
  requires: "require",
  targetCriterias: "target_criteria",
  azureAd: "azureAD",
  githubOrganization: "github-organization",
  serviceAuth401Redirect: "service_auth_401_redirect",
  ipv4Only: "ipv4_only",
  ipv6Only: "ipv6_only",
};

/** The API has a tunnel's configuration in camelCase too, with exceptions. */
const CONFIG_NAMES: Readonly<Record<string, string>> = {
  ingresses: "ingress",
  audTags: "audTag",
  matchSnItoHost: "matchSNItoHost",
  noTlsVerify: "noTLSVerify",
};

const SDK_NAMES = Object.fromEntries(Object.entries(API_NAMES).map(([sdk, api]) => [api, sdk]));
const SDK_CONFIG_NAMES = Object.fromEntries(
  Object.entries(CONFIG_NAMES).map(([sdk, api]) => [api, sdk]),
);

type Rename = (name: string) => string;

const toSnake: Rename = (name) =>
  API_NAMES[name] ?? name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

const toCamel: Rename = (name) =>
  SDK_NAMES[name] ?? name.replace(/[_-]([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());

/** Renames every key, and drops nulls, which mean the same as absent keys. */
function renamed(value: Value, rename: Rename): Value {
  if (Array.isArray(value)) return value.map((item) => renamed(item, rename));
  if (!isMap(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, item]) => item !== null && item !== undefined)
      .map(([key, item]) => [rename(key), renamed(item, rename)]),
  );
}

/** Properties with the API's names. */
export function toApi(values: ValueMap): ValueMap {
  return renamed(values, toSnake) as ValueMap;
}

/** An API object with the SDK's names. */
export function fromApi(values: Readonly<Record<string, unknown>>): ValueMap {
  return renamed(values as ValueMap, toCamel) as ValueMap;
}

export function configToApi(value: Value): Value {
  return renamed(value, (name) => CONFIG_NAMES[name] ?? name);
}

export function configFromApi(value: Value): Value {
  return renamed(value, (name) => SDK_CONFIG_NAMES[name] ?? name);
}
