/** A list of Vast.ai, RunPod or Vultr does not name its account, and a team may have several. */

import { parse } from "yaml";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { syncAndWrite } from "./syncRun";

const uuid = (id: number): string => `00000000-0000-4000-8000-00000000000${id}`;
const address = (id: number): string => `203.0.113.${id}`;

/** Has each provider's ID for a number, and its complete list of some running machines. */
const FORMATS = {
  vast: {
    idOf: String,
    pages: (ids: number[]) => [
      ids.map((id) => ({ id, actual_status: "running", ssh_host: address(id), ssh_port: 22 })),
    ],
  },
  runpod: {
    idOf: (id: number) => `pod${id}`,
    pages: (ids: number[]) => [
      ids.map((id) => ({
        id: `pod${id}`,
        status: "RUNNING",
        ssh: { direct: { host: address(id), port: 22 } },
      })),
    ],
  },
  vultr: {
    idOf: uuid,
    pages: (ids: number[]) => [
      {
        instances: ids.map((id) => ({
          id: uuid(id),
          status: "active",
          power_status: "running",
          main_ip: address(id),
        })),
        meta: { total: ids.length },
      },
      { bare_metals: [], meta: { total: 0 } },
    ],
  },
} satisfies Partial<Record<ProviderName, unknown>>;

describe.each(["vast", "runpod", "vultr"] as const)("fleet sync %s", (provider) => {
  const { idOf, pages } = FORMATS[provider];
  const entry = (id: number, more = "") =>
    `  h${id}: { ssh_host: ${address(id)}, ${PROVIDERS[provider].idKey}: "${idOf(id)}", status: ready${more} }\n`;
  const FILE = `hosts:\n${[1, 2, 3, 4].map((id) => entry(id)).join("")}`;

  async function sync(text: string, ids: number[]) {
    const result = await syncAndWrite(provider, text, pages(ids));
    const { hosts } = parse(result.text, { merge: true }) as {
      hosts: Record<string, { provider_scope?: string; status: string }>;
    };
    const labels = Object.values(hosts).map((host) => host.provider_scope);
    const gone = Object.keys(hosts).filter((name) => hosts[name]?.status === "terminated");
    return { ...result, labels, gone };
  }

  it("leaves entries without a label, and says how to mark them", async () => {
    const { gone, output, code } = await sync(FILE, [1, 2]);
    expect([gone, code]).toEqual([[], 1]);
    expect(output).toContain("h3, h4. If it is the list of their account, --unlisted mark");
  });

  it("marks only the machines of the list's own account", async () => {
    const both = await sync((await sync(FILE, [1, 2])).text, [3, 4]);
    const [a, b] = [1, 3].map((id) => `account-${idOf(id)}`);
    expect([both.labels, both.gone]).toEqual([[a, a, b, b], []]);
    expect((await sync(both.text, [1, 2])).text).toBe(both.text);
    expect((await sync(both.text, [2])).gone).toEqual(["h1"]);
    expect((await sync(both.text, [5])).gone).toEqual([]);
  });

  it("gives old and new entries a neighbour's label, and rewrites none", async () => {
    const entries = [entry(1), entry(2, ", provider_scope: mine"), entry(3, ", provider_scope: x")];
    const { labels } = await sync(`hosts:\n${entries.join("")}`, [1, 2, 3, 4]);
    expect(labels).toEqual(["mine", "mine", "x", "mine"]);
  });

  it("keeps a label from the entries that merge the labelled one", async () => {
    const text = `hosts:\n${entry(1).replace("{", "&first {")}${entry(2, ", <<: *first")}`;
    const first = await sync(text, [1]);
    expect([first.labels[0], first.labels[1] ?? undefined]).toEqual([
      `account-${idOf(1)}`,
      undefined,
    ]);
    expect((await sync(first.text, [1])).gone).toEqual([]);
  });
});
