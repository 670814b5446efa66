import { type ResourceSpec } from "../kit";
import { type Client } from "./client";
import { configFromApi, configToApi, fromApi, toApi } from "./naming";
import { accountOwner, oneOf, resource } from "./resource";

const base = (inputs: Readonly<Record<string, unknown>>): string =>
  `accounts/${String(inputs["accountId"])}/cfd_tunnel`;

/** ZeroTrustTunnelCloudflared. The secret is sent when it changes; the API never returns it. */
export const tunnel: ResourceSpec<Client> = resource({
  required: ["accountId", "name"],
  optional: ["configSrc", "tunnelSecret"],
  problems: (inputs) => oneOf(inputs, "configSrc", ["local", "cloudflare"]),
  defaults: { configSrc: "local" },
  computed: {
    accountTag: "create",
    connsActiveAt: "update",
    connsInactiveAt: "update",
    createdAt: "create",
    deletedAt: "update",
    metadata: "update",
    status: "update",
    tunType: "create",
  },
  replaceOnChanges: ["accountId", "configSrc"],
  secretInputs: ["tunnelSecret"],
  collection: base,
  change: "PATCH",
  body(inputs, olds) {
    const { name, configSrc, tunnelSecret } = inputs;
    if (olds === undefined) {
      return toApi({ name: name!, configSrc: configSrc ?? "local", tunnelSecret: tunnelSecret! });
    }
    // Only changed values: sending the secret again would disconnect running connectors.
    return {
      ...(name === olds["name"] ? {} : { name }),
      ...(tunnelSecret === undefined || tunnelSecret === olds["tunnelSecret"]
        ? {}
        : { tunnel_secret: tunnelSecret }),
    };
  },
  show: (result) => ({
    ...fromApi(result),
    metadata: JSON.stringify(result["metadata"] ?? {}),
  }),
  readOnce: ["configSrc"],
  owner: accountOwner,
  importForm: "<account_id>/<tunnel_id>",
  async findOwn(client, inputs, signal) {
    const name = encodeURIComponent(String(inputs["name"]));
    const [found] = await client.list(`${base(inputs)}?name=${name}&is_deleted=false`, signal);
    if (found === undefined || inputs["tunnelSecret"] === undefined) return undefined;
    // Compares the secret, to tell it from another tunnel with the same name.
    const path = `${base(inputs)}/${String(found["id"])}/token`;
    const token = String(await client.call("GET", path, signal));
    const { s } = JSON.parse(Buffer.from(token, "base64").toString()) as { s?: unknown };
    return s === inputs["tunnelSecret"] ? found : undefined;
  },
});

/** ZeroTrustTunnelCloudflaredConfig: the configuration of one tunnel, replaced as a whole, never deleted. */
export const tunnelConfig: ResourceSpec<Client> = resource({
  required: ["accountId", "tunnelId"],
  optional: ["config", "source"],
  problems: (inputs) => oneOf(inputs, "source", ["local", "cloudflare"]),
  computed: { createdAt: "update", version: "update" },
  filledIn: ["config", "source"],
  replaceOnChanges: ["accountId", "tunnelId"],
  collection: base,
  one: (inputs, id) => {
    const tunnelId = inputs["tunnelId"] === undefined ? id : String(inputs["tunnelId"]);
    return `${base(inputs)}/${tunnelId}/configurations`;
  },
  create: "PUT",
  body: ({ config, source }) => ({
    ...(config === undefined ? {} : { config: configToApi(config) }),
    ...(source === undefined ? {} : { source }),
  }),
  show({ config, ...rest }) {
    const shown = config === null || config === undefined ? {} : { config: config as object };
    return { ...fromApi(rest), ...(configFromApi(shown as never) as object) };
  },
  delete: "nothing",
  warning: {
    create:
      "Resource Destruction Considerations: This resource cannot be destroyed from Terraform. " +
      "If you create this resource, it will be present in the API until manually deleted.",
    delete:
      "Resource Destruction Considerations: Applying this resource destruction will remove the resource " +
      "from the Terraform state but will not change it in the API.",
  },
  owner: accountOwner,
  importForm: "<account_id>/<tunnel_id>",
});
