import { equalValues, type Value, type ValueMap } from "../../engine/wire";
import { type ResourceSpec } from "../kit";
import { type Client } from "./client";
import { fromApi, toApi } from "./naming";
import { accountOwner, eitherOwner, oneOf, ownerPath, resource, without } from "./resource";

/** Without the owner, which is part of the URL's path. */
function content(inputs: ValueMap): ValueMap {
  return toApi(without(inputs, ["accountId", "zoneId"]));
}

/** The provider's defaults; of applications, for self-hosted ones. */
const POLICY_DEFAULTS = { sessionDuration: "24h" };
const APPLICATION_DEFAULTS = {
  appLauncherVisible: true,
  httpOnlyCookieAttribute: true,
  sessionDuration: "24h",
};

/** ZeroTrustAccessPolicy: a reusable policy of the account. */
export const accessPolicy: ResourceSpec<Client> = resource({
  required: ["accountId", "decision", "name"],
  optional: [
    "approvalGroups",
    "approvalRequired",
    "connectionRules",
    "excludes",
    "includes",
    "isolationRequired",
    "mfaConfig",
    "purposeJustificationPrompt",
    "purposeJustificationRequired",
    "requires",
    "sessionDuration",
  ],
  problems: (inputs) => oneOf(inputs, "decision", ["allow", "deny", "non_identity", "bypass"]),
  computed: { appCount: "update", createdAt: "create", reusable: "create", updatedAt: "update" },
  defaults: POLICY_DEFAULTS,
  filledIn: ["includes", "excludes", "requires"],
  replaceOnChanges: ["accountId"],
  collection: (inputs) => `accounts/${String(inputs["accountId"])}/access/policies`,
  body: (inputs) => content({ ...POLICY_DEFAULTS, ...inputs }),
  show: fromApi,
  owner: accountOwner,
  importForm: "<account_id>/<policy_id>",
  async findOwn(client, inputs, signal) {
    const wanted = toApi({ includes: inputs["includes"] ?? [] })["include"] as Value;
    const all = await client.list(`${ownerPath(inputs)}/access/policies`, signal);
    return all.find(
      (policy) =>
        policy["name"] === inputs["name"] &&
        policy["decision"] === inputs["decision"] &&
        policy["app_count"] === 0 &&
        equalValues(policy["include"] as Value, wanted),
    );
  },
});

/** ZeroTrustAccessApplication. */
export const accessApplication: ResourceSpec<Client> = resource({
  required: [],
  optional: [
    "accountId",
    "allowAuthenticateViaWarp",
    "allowIframe",
    "allowedIdps",
    "appLauncherLogoUrl",
    "appLauncherVisible",
    "autoRedirectToIdentity",
    "bgColor",
    "corsHeaders",
    "customDenyMessage",
    "customDenyUrl",
    "customNonIdentityDenyUrl",
    "customPages",
    "destinations",
    "domain",
    "enableBindingCookie",
    "footerLinks",
    "headerBgColor",
    "httpOnlyCookieAttribute",
    "landingPageDesign",
    "logoUrl",
    "mfaConfig",
    "name",
    "oauthConfiguration",
    "optionsPreflightBypass",
    "pathCookieAttribute",
    "policies",
    "readServiceTokensFromHeader",
    "saasApp",
    "sameSiteCookieAttribute",
    "scimConfig",
    "selfHostedDomains",
    "serviceAuth401Redirect",
    "sessionDuration",
    "skipAppLauncherLoginPage",
    "skipInterstitial",
    "tags",
    "targetCriterias",
    "type",
    "zoneId",
  ],
  computed: { aud: "create" },
  defaults: APPLICATION_DEFAULTS,
  filledIn: ["destinations", "domain", "selfHostedDomains", "type"],
  replaceOnChanges: ["accountId", "zoneId"],
  collection: (inputs) => `${ownerPath(inputs)}/access/apps`,
  body: (inputs) => content({ ...APPLICATION_DEFAULTS, ...inputs }),
  show(result) {
    const policies = (result["policies"] ?? []) as { id: string; precedence: number }[];
    const shown = fromApi(result);
    return { ...shown, policies: policies.map(({ id, precedence }) => ({ id, precedence })) };
  },
  owner: eitherOwner,
  importForm: "<{accounts|zones}/{account_id|zone_id}>/<app_id>",
  async findOwn(client, inputs, signal) {
    const wanted = toApi({ destinations: inputs["destinations"] ?? [] })["destinations"] as Value;
    const all = await client.list(`${ownerPath(inputs)}/access/apps`, signal);
    return all.find(
      (app) => app["name"] === inputs["name"] && equalValues(app["destinations"] as Value, wanted),
    );
  },
});

/** ZeroTrustAccessServiceToken. The API returns the secret only on creation, so the state keeps it. */
export const accessServiceToken: ResourceSpec<Client> = resource({
  required: ["name"],
  optional: [
    "accountId",
    "clientSecretVersion",
    "duration",
    "enabled",
    "previousClientSecretExpiresAt",
    "zoneId",
  ],
  defaults: { clientSecretVersion: 1, duration: "8760h" },
  computed: { clientId: "create", clientSecret: "update", expiresAt: "update" },
  replaceOnChanges: ["accountId", "zoneId"],
  secretOutputs: ["clientSecret"],
  collection: (inputs) => `${ownerPath(inputs)}/access/service_tokens`,
  body: (inputs) => content({ clientSecretVersion: 1, duration: "8760h", ...inputs }),
  show: fromApi,
  owner: eitherOwner,
  importForm: "<{accounts|zones}/{account_id|zone_id}>/<service_token_id>",
  async findOwn(client, inputs, signal) {
    const owner = ownerPath(inputs);
    const tokens = await client.list(`${owner}/access/service_tokens`, signal);
    const named = tokens.filter((token) => token["name"] === inputs["name"]);
    const [token] = named;
    if (token === undefined || named.length > 1) return undefined;
    const policies = await client.list(`${owner}/access/policies`, signal);
    if (JSON.stringify(policies).includes(String(token["id"]))) return undefined;
    // The interrupted run lost the secret before anything could use it, so it is rotated.
    const path = `${owner}/access/service_tokens/${String(token["id"])}/rotate`;
    return client.call("POST", path, signal);
  },
});
