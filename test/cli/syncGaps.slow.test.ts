/** Lists from a file or pipe: a host is marked as gone only if the list proves it. */

import { readInstances } from "../../cli/shared/providerLists/readList";
import { loadInventory } from "../../hosts/inventory";
import { inventoryCopy } from "../../hosts/inventoryCopy";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { ACCOUNT, inventory, machine, pageOf, range } from "./providerMock";
import { syncAndWrite } from "./syncRun";

const machines = (provider: ProviderName, numbers: readonly number[], place?: string) =>
  numbers.map((n) => machine(provider, n, place));
/** As vultr-cli prints it. */
const NO_METAL = { bare_metals: null, Meta: { total: 0, links: { next: "", prev: "" } } };

function pagesOf(provider: ProviderName, numbers: readonly number[], size = 25): object[] {
  const pages = range(Math.ceil(numbers.length / size)).map((page) =>
    pageOf(provider, machines(provider, numbers), page, size),
  );
  return provider === "vultr" ? [...pages, NO_METAL] : pages;
}
const read = (provider: ProviderName, pages: readonly unknown[]) =>
  readInstances(provider, pages.map((page) => JSON.stringify(page)).join(""), "list");

describe.each(Object.keys(PROVIDERS) as ProviderName[])("120 machines of %s", (provider) => {
  const pages = pagesOf(provider, range(120));
  /** One on each page. */
  const HOSTS = [1, 26, 51, 76, 120];

  it("are all read from several pages", async () => {
    const { code, text } = await syncAndWrite(provider, inventory(provider, HOSTS), pages);
    expect([code, text.match(/ssh_host/g)?.length]).toEqual([0, 120]);
    expect(await syncAndWrite(provider, text, pages)).toMatchObject({ code: 0, text });
  });

  it("prove that another one is gone if they are on one page, or the pages have a total", async () => {
    const file = inventory(provider, [1, 121]);
    const vouched = ["hetzner", "lambda"].includes(provider) ? { unlisted: "mark" as const } : {};
    const whole = await syncAndWrite(provider, file, pagesOf(provider, range(120), 120), vouched);
    expect(whole).toMatchObject({ code: 0, gone: 1 });
    const hasTotal = JSON.stringify(pages[0]).includes('"total');
    expect(await syncAndWrite(provider, file, pages, vouched)).toMatchObject(
      hasTotal ? { code: 0, gone: 1 } : { code: 1, gone: 0 },
    );
  });

  it("mark no host if any one page is missing, even with --unlisted mark", async () => {
    for (const missing of pages) {
      const rest = pages.filter((page) => page !== missing);
      const result = await syncAndWrite(provider, inventory(provider, HOSTS), rest, {
        unlisted: "mark",
      });
      expect(result).toMatchObject({ code: 1, gone: 0 });
      expect(result.output).toMatch(/the list (is|may be) incomplete: /);
    }
  });

  it("are incomplete if a page is repeated in place of another", () => {
    for (const index of range(4)) {
      const repeated = pages.map((page, at) => (at === index ? pages[at - 1] : page));
      expect(read(provider, repeated).isComplete).toBe(false);
    }
  });

  it("are incomplete if they are cut and another account's list follows", () => {
    for (const others of [range(3, 130), range(95, 130), range(120, 130)]) {
      const cut = [...pages.slice(0, 1), ...pagesOf(provider, others, 200)];
      expect(read(provider, cut).isComplete).toBe(false);
    }
  });

  it("are complete together with another account's whole list", () => {
    const lists = [range(120), range(3, 130)].flatMap((all) => pagesOf(provider, all, 200));
    expect(read(provider, lists)).toMatchObject({ isComplete: true, instances: { length: 123 } });
  });
});

it.each(["hetzner", "lambda"] as const)(
  "marks no host that may be in another project of %s",
  async (provider) => {
    const file = inventory(provider, [1, 2]);
    const { code, gone, output } = await syncAndWrite(provider, file, pagesOf(provider, [1]));
    expect([code, gone]).toEqual([1, 0]);
    expect(output).toMatch(/may not cover their (project|workspace); if it does, --unlisted mark/);
  },
);

it("exits with 1 for a cut list although it has every host of the file", async () => {
  const [first] = pagesOf("vast", range(30));
  const file = inventory("vast", range(25));
  const { code, output } = await syncAndWrite("vast", file, [first], { json: true });
  expect(code).toBe(1);
  expect(JSON.parse(output.slice(output.indexOf("{")))).toMatchObject({
    complete: false,
    gaps: ["it ends with a page that announces more"],
  });
});

it("finds a gap by Hetzner's page numbers, and in vultr-cli's list of bare metal", () => {
  const page = (number: number, next_page: number | null) => ({
    servers: [machine("hetzner", number)],
    meta: { pagination: { page: number, next_page } },
  });
  expect(read("hetzner", [page(1, 2), page(2, null)]).isComplete).toBe(true);
  expect(read("hetzner", [page(1, 2), page(3, null)]).isComplete).toBe(false);
  expect(read("hetzner", [page(2, null)]).isComplete).toBe(false);
  const [instances] = pagesOf("vultr", [1]);
  const metal = { bare_metals: [machine("vultr", 2)], Meta: { total: 2, links: { next: "x" } } };
  expect(read("vultr", [instances, metal]).isComplete).toBe(false);
  // The second account's call for bare metal has failed.
  expect(read("vultr", [instances, NO_METAL, pagesOf("vultr", [3])[0]]).isComplete).toBe(false);
});

it("refuses a partial answer of GraphQL", () => {
  const partial = { data: { myself: { pods: [] } }, errors: [{ message: "timeout" }] };
  expect(() => read("runpod", [partial])).toThrow("not a list of machines: timeout");
});

it("hides keys in an error, also where the message is cut, and keeps error codes", () => {
  const refusal = (msg: string) => () => read("vast", [{ success: false, msg }]);
  expect(refusal(`${"a ".repeat(92)}${"0f".repeat(32)}`)).toThrow(/ a …$/);
  expect(refusal("bad planted-key-without-digits")).toThrow(/: bad …$/);
  for (const code of ["resource_limit_exceeded", "global/invalid-api-key"])
    expect(refusal(code)).toThrow(code);
});

describe.each([
  ["aws", "us-east-1", "eu-west-1", `${ACCOUNT}/`, { Reservations: [] }],
  ["nebius", "project-a", "project-b", "", {}],
] as const)("regions or projects of %s", (provider, here, there, prefix, empty) => {
  const list = (place: string, ...numbers: number[]) =>
    pageOf(provider, machines(provider, numbers, place));
  const unscoped = inventory(provider, [1, 2, 3], () => undefined);
  const scoped = inventory(provider, [1, 2, 3], (n) => prefix + (n === 3 ? there : here));

  it("are recorded, for new hosts too, and do not reach the daemon's copy", async () => {
    const both = [list(here, 1, 2), list(there, 3)];
    expect(await syncAndWrite(provider, unscoped, both)).toMatchObject({ code: 0, text: scoped });
    const { text } = await syncAndWrite(provider, inventory(provider, [1]), both);
    expect(text).toContain(`provider_scope: ${prefix}${there}\n`);
    const { plan } = loadInventory(scoped, "f.yaml");
    const options = { copy: "whole", isForwarded: false, hasTransfers: false } as const;
    expect(plan && inventoryCopy(scoped, plan, options)).toBe(unscoped);
  });

  it("mark only hosts of a scope that the list has", async () => {
    const { code, gone, output } = await syncAndWrite(provider, scoped, [list(here, 1)]);
    expect([code, gone]).toEqual([1, 1]);
    expect(output).toContain(`left unchanged: ${provider}-m-3. The list may not cover their`);
  });

  it("mark no host whose scope is unknown or empty, until the user vouches for the list", async () => {
    expect(await syncAndWrite(provider, unscoped, [list(here, 1)])).toMatchObject({
      code: 1,
      gone: 0,
    });
    const pages = [list(here, 1, 2), empty];
    expect(await syncAndWrite(provider, scoped, pages)).toMatchObject({ code: 1, gone: 0 });
    const vouched = await syncAndWrite(provider, scoped, pages, { unlisted: "mark" });
    expect(vouched).toMatchObject({ code: 0, gone: 1 });
  });
});

it("tells AWS accounts apart, and accepts a region without one", async () => {
  const scopes = [`${ACCOUNT}/us-east-1`, "210987654321/us-east-1", "us-east-1"];
  const file = inventory("aws", [1, 2, 3], (n) => scopes[n - 1]);
  const { output } = await syncAndWrite("aws", file, pagesOf("aws", [1]));
  expect(output).toMatch(/aws-m-3: AWS does not list it any more\n.*left unchanged: aws-m-2\./);
  // --query has removed the account.
  const queried = await syncAndWrite("aws", inventory("aws", [1]), [machines("aws", [1])]);
  expect(queried).toMatchObject({ code: 0, text: inventory("aws", [1]) });
});

describe("a running machine without an address", () => {
  const pods = ["m-1", "m-2"].map((id) => ({ id, status: "RUNNING", ssh: { direct: null } }));

  it("is named, and the file is not called current", async () => {
    const { code, output } = await syncAndWrite("runpod", inventory("runpod", [1]), [{ pods }]);
    expect(code).toBe(1);
    expect(output).toContain("runpod-m-1: runs, but the list has no SSH address to compare");
    expect(output).toContain("runpod-m-2: runs at RunPod, but is not added");
    expect(output).not.toContain("agrees");
  });

  it("may be a Lambda host that is named after its address", async () => {
    const file = `${inventory("lambda", [1])}  lambda-203-0-113-2:\n    ssh_host: 203.0.113.2\n`;
    const sync = (status: string) => {
      const data = [machine("lambda", 1), { id: "b".repeat(32), status }];
      return syncAndWrite("lambda", file, [{ data }], { unlisted: "mark" });
    };
    expect(await sync("active")).toMatchObject({ code: 1, text: file });
    expect(await sync("booting")).toMatchObject({ text: file });
    expect(await sync("terminated")).toMatchObject({ code: 0, gone: 1 });
  });

  it("is in order if its host is reached over the tailnet", async () => {
    const file = inventory("runpod", [1, 2]).replaceAll("203.0.113.", "100.64.0.");
    expect(await syncAndWrite("runpod", file, [{ pods }])).toMatchObject({ code: 0, text: file });
  });
});

it("names the command that deploys new hosts", async () => {
  const { output } = await syncAndWrite("vast", inventory("vast", [1]), pagesOf("vast", [1, 2]));
  expect(output).toContain("to deploy them run: npx fleet enable vast-4711002\n");
});
