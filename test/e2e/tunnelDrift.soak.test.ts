import { eventually } from "../eventually";
import { RECORDS } from "../lab/cloudflare/loopback";
import {
  APPS,
  CloudflareObjects,
  must,
  name,
  NAMES,
  NONE,
  NOTHING,
  POLICIES,
  TOKENS,
  TUNNELS,
  WHOLE,
} from "./cloudflareObjects";
import { CloudflareStack } from "./cloudflareStack";
import { killRun } from "./runProcesses";

// Not covered: hosts, and the real Cloudflare.

jest.setTimeout(1_800_000);

let stack: CloudflareStack;
let objects: CloudflareObjects;

beforeAll(async () => {
  stack = await CloudflareStack.start();
  objects = new CloudflareObjects(stack);
});
afterAll(() => stack.close());

const failing = async (run: ReturnType<CloudflareStack["up"]>): Promise<string> => {
  const { code, stdout, stderr } = await run;
  expect(code).not.toBe(0);
  return stdout + stderr;
};

/** Stops provider calls that are still running five seconds after everything else has finished. */
async function impatientUp(): ReturnType<CloudflareStack["up"]> {
  stack.environment["P2P_END_SECONDS"] = "5";
  const result = await stack.up();
  delete stack.environment["P2P_END_SECONDS"];
  return result;
}

it("delays neither hosts nor the end of the run when an answer is lost or never comes", async () => {
  // Only this node's record exists already, and is adopted; its tunnel is new.
  const old = { type: "CNAME", name: name("h1"), content: "old.example.com", ttl: 300 };
  const adopted = await objects.make(RECORDS, old);
  stack.settings["adopt"] = { h1: { record: adopted } };
  const fault = (method: string, path: string, kind: string, more: object = {}) =>
    stack.cloudflare.admin("POST", "/faults", { method, path, kind, times: 1, ...more });
  // The call succeeds, but returns an error.
  await fault("POST", "cfd_tunnel$", "after", { status: 502 });
  await fault("POST", "dns_records$", "after", { status: 502 });
  await stack.mustUp();
  expect(await objects.standing()).toEqual(WHOLE);

  stack.hosts["g2"] = {};
  await fault("POST", "cfd_tunnel$", "hang");
  const unanswered = await failing(stack.up());
  expect(unanswered).toMatch(/did not answer at accounts\/\w+\/cfd_tunnel within 15 s/);
  expect(unanswered).toMatch(/probed 4 hosts/);
  expect(await objects.standing()).toEqual(WHOLE);

  // The provider's own requests have no timeout.
  await fault("PUT", "configurations$", "hang");
  expect(await failing(impatientUp())).toMatch(/everything else was done 5 s ago/);

  // The call succeeds, but the engine dies before the response.
  stack.hosts["g3"] = {};
  await fault("POST", "cfd_tunnel$", "lost");
  const running = stack.up();
  await eventually(async () => ((await objects.ours(TUNNELS))[name("g3")] ? true : undefined));
  killRun(stack.folder, "engine");
  await running;
  await stack.mustUpAfterKill();
  expect((await objects.standing()).records).toEqual([...NAMES, name("g2"), name("g3")].sort());

  // Adopted objects are kept, even after a refresh of the state.
  await must(stack, "refresh", "--yes", "--skip-preview");
  expect(await stack.mustUp()).toMatch(NOTHING);
  expect((await objects.ours(RECORDS))[name("h1")]).toBe(adopted);

  delete stack.hosts["g3"];
  await fault("DELETE", "dns_records/", "hang");
  expect(await failing(impatientUp())).toMatch(/everything else was done 5 s ago/);
  await stack.mustUp();
  expect((await objects.standing()).tunnels).toEqual([...NAMES, name("g2")].sort());

  // The provider cannot delete objects that no longer exist.
  await objects.ask("DELETE", `${RECORDS}/${(await objects.ours(RECORDS))[name("h2")]}`);
  await objects.ask("DELETE", `${TUNNELS}/${(await objects.ours(TUNNELS))[name("g1")]}`);
  for (const path of [APPS, POLICIES, TOKENS])
    await objects.ask("DELETE", `${path}/${Object.values(await objects.ours(path))[0]}`);
  const destroy = ["destroy", "--yes", "--skip-preview"];
  expect(await failing(stack.pulumi(...destroy))).toMatch(/404 Not Found/);
  await must(stack, ...destroy, "--refresh");
  expect(await objects.standing()).toEqual(NONE);
});
