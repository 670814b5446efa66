import * as client from "../../cli/shared/providerLists/fetchPages";
import { type ProviderName } from "../../hosts/providers";
import { addressOf, inventory, KEY, ProviderApi, range, type Reply } from "./providerMock";
import { syncAndWrite } from "./syncRun";

// The command can reach only the mock.
jest.mock("../../cli/shared/providerLists/fetchPages", () => {
  const real = jest.requireActual<typeof client>("../../cli/shared/providerLists/fetchPages");
  const fetchPages = (provider: ProviderName) => {
    const environment = { [real.LIST_APIS[provider]?.variable ?? ""]: mockKey };
    return real.fetchPages(provider, environment, mockApi.origin, { pause: 1 });
  };
  return { ...real, fetchPages };
});

const mockApi = new ProviderApi();
let mockKey = KEY;
const ALL = range(120);

beforeAll(() => mockApi.start());
afterAll(() => mockApi.stop());
beforeEach(() => {
  mockKey = KEY;
  mockApi.reset(ALL);
});

const sync = (provider: ProviderName, hosts: readonly number[]) =>
  syncAndWrite(provider, inventory(provider, hosts), undefined);
const listRequests = () => mockApi.requests.filter((path) => !path.startsWith("/v2/pods/"));

/** Replaces every reply to one request. */
function breaking(path: string, replace: (reply: Reply, url: URL) => Reply): void {
  mockApi.reset(ALL, (_, url, reply) =>
    url.pathname + url.search === path ? replace(reply, url) : reply,
  );
}

describe.each(Object.keys(client.LIST_APIS) as ProviderName[])("the API of %s", (provider) => {
  it("gives all of 120 machines with their addresses, and proves which one is gone if it covers the account", async () => {
    const { code, text, gone } = await sync(provider, [1, 120, 121]);
    // Their keys see one project, which the list does not name.
    expect([code, gone]).toEqual(["hetzner", "lambda"].includes(provider) ? [1, 0] : [0, 1]);
    expect(ALL.filter((n) => !text.includes(`ssh_host: ${addressOf(n)}\n`))).toEqual([]);
    expect(listRequests()).toHaveLength(provider === "vultr" ? 6 : 5);
  });

  it("changes nothing, and exits with 2, if any one page fails", async () => {
    await client.fetchPages(provider, {});
    const failures: Reply[] = [
      [500, { message: "down" }],
      [404, {}],
      [200, ""],
      [200, '{"instances": ['],
      [200, { success: false, instances: [], pods: [], servers: [], data: [] }],
    ];
    for (const path of listRequests())
      for (const failure of failures) {
        breaking(path, () => failure);
        const { code, text } = await sync(provider, [1, 60, 120]);
        expect([path, code, text]).toEqual([path, 2, inventory(provider, [1, 60, 120])]);
      }
  });

  it("notices if a page is sent again in place of the next one", async () => {
    let previous: Reply = [500, ""];
    mockApi.reset(ALL, (request, _, reply) => (request === 3 ? previous : (previous = reply)));
    const { code, gone, output } = await sync(provider, [1, 60]);
    expect([code, gone]).toEqual([2, 0]);
    expect(output).toContain("sent the same page twice");
  });

  it("reports a wrong key", async () => {
    mockKey = "wrong-key";
    expect((await sync(provider, [1])).output).toMatch(/API rejects the key \(40[14]\): \w+/);
  });
});

describe.each(["vast", "vultr", "hetzner"] as const)("the total of %s", (provider) => {
  it("reveals a machine that a deletion moved to a page that was already read", async () => {
    mockApi.reset(ALL, (_, __, reply) => {
      mockApi.machines = ALL.slice(1);
      return reply;
    });
    const { code, gone, output } = await sync(provider, [1, 26, 28]);
    expect([code, gone]).toEqual([1, 0]);
    expect(output).toMatch(/the list is incomplete: it has 1\d\d of 1\d\d machines/);
    expect(output).toContain("run the command again");
  });
});

it("pages through Vast.ai's list although most calls come too early", async () => {
  const tooEarly: Reply = [429, { detail: "API requests too frequent" }];
  mockApi.reset(ALL, (request, _, reply) => (request % 5 === 0 ? reply : tooEarly));
  expect(await sync("vast", [120])).toMatchObject({ code: 0, gone: 0 });
  mockApi.reset(ALL, () => tooEarly);
  expect((await sync("vast", [120])).output).toContain(
    "Vast.ai's API has reached its rate limit (429): API requests too frequent",
  );
});

it("repeats a request that gets 502 after it has waited at the rate limit", async () => {
  mockApi.reset([1], (request, _, reply) => (request > 4 ? reply : [request < 4 ? 429 : 502, {}]));
  expect(await sync("vast", [1])).toMatchObject({ code: 0, gone: 0 });
  expect(mockApi.requests).toHaveLength(5);
});

it("takes a page that announces more without a token for an incomplete list", async () => {
  mockApi.reset(ALL, () => [200, { pods: [], pagination: { hasNextPage: true } }]);
  const result = await syncAndWrite("runpod", inventory("runpod", [1]), undefined, {
    unlisted: "mark",
  });
  expect(result).toMatchObject({ code: 1, gone: 0 });
});

it.each([404, 500])("names a pod whose own request gets %d", async (status) => {
  breaking("/v2/pods/m-2", () => [status, { detail: "no" }]);
  mockApi.machines = [1, 2];
  const { code, output, gone } = await sync("runpod", [1]);
  expect([code, gone]).toEqual([1, 0]);
  expect(output).toContain("runpod-m-2: runs at RunPod, but is not added");
  expect(output).not.toContain("--from");
});

it("needs a key and an API, and reports one that does not answer", async () => {
  const { fetchPages } = jest.requireActual<typeof client>(
    "../../cli/shared/providerLists/fetchPages",
  );
  const stopped = new ProviderApi();
  await stopped.start();
  await stopped.stop();
  const ask = (provider: ProviderName, key?: string) =>
    fetchPages(provider, { RUNPOD_API_KEY: key }, stopped.origin, { pause: 1 });
  await expect(ask("runpod")).rejects.toThrow("the provider's list is needed");
  await expect(ask("aws", KEY)).rejects.toThrow("the provider's list is needed");
  await expect(ask("runpod", KEY)).rejects.toThrow("RunPod's API cannot be reached: ECONNREFUSED");
});
