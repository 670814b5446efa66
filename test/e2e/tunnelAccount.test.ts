/** A fleet's life in an account that is in use, on the real CLI with simulated hosts. Each test continues the last. */

import { makeToken } from "../../lab/cloudflare/api/admin";
import { LAB_ZONE } from "../../lab/cloudflare/names";
import { whyNoCloudflared } from "../lab/cloudflare/closedNetwork";
import { API_TOKEN, RECORDS } from "../lab/cloudflare/loopback";
import { describeUnless } from "../skip";
import { CloudflareObjects, must, name, TUNNELS } from "./cloudflareObjects";
import { CloudflareStack } from "./cloudflareStack";

jest.setTimeout(900_000);

const OTHER = { id: "2".repeat(32), name: "other.example", createdOn: "2026-01-01T00:00:00Z" };
const words = (text: string): string => text.replace(/\s+/g, " ");

describeUnless(whyNoCloudflared())("tunnels in an account that is in use", () => {
  let stack: CloudflareStack;
  let objects: CloudflareObjects;
  const account = () => stack.cloudflare.stand.account;

  async function connect(hostname: string): Promise<void> {
    const id = (await objects.ours(TUNNELS))[hostname];
    const token = String(await objects.ask("GET", `${TUNNELS}/${id}/token`));
    await (await stack.cloudflare.connector(token)).ready();
  }

  beforeAll(async () => {
    stack = await CloudflareStack.start();
    objects = new CloudflareObjects(stack);
    await stack.simulateHosts();
    stack.config["cloudflare:apiToken"] = API_TOKEN;
    stack.hosts["g2"] = {};
  });
  afterAll(() => stack.close());

  it("get another name by the remedy that a preview prints", async () => {
    await objects.make(RECORDS, { name: name("g1"), type: "A", content: "192.0.2.7", ttl: 1 });
    // One of two workers is held, which is red, and so fails the preview.
    const { code, stdout } = await stack.pulumi("preview");
    expect(code).not.toBe(0);
    stack.hosts["g1"] = { p2p_url: /p2p_url: (\S+)/.exec(words(stdout))?.[1] };
    stack.settings["accessDuration"] = "48h";
    // The answer that creates a service token has no expiry, so the run has to ask for it.
    expect(words(await stack.mustUp())).toContain("set p2p:cloudflare.accessGeneration to 2");
    expect((await stack.names()).tunnels).toEqual(["g1-tunnel", "g2", "h1", "h2", "p2p"].map(name));
  });

  it("know the service token's new expiry in the run that extends it", async () => {
    stack.settings["accessDuration"] = "8760h";
    expect(words(await stack.mustUp())).not.toContain("accessGeneration");
  });

  it("are deleted with a host whose connector still runs", async () => {
    await connect(name("g1-tunnel"));
    delete stack.hosts["g1"];
    await stack.mustUp();
    expect((await stack.names()).tunnels).toEqual(["g2", "h1", "h2", "p2p"].map(name));
    expect(JSON.stringify(stack.cloudflare.stand.api.journal.all())).toContain("cascade=true");
  });

  it("move to another zone once it is active, and leave no record behind", async () => {
    const before = await stack.names();
    account().zones[1] = { ...OTHER, status: "pending" };
    stack.settings["zone"] = OTHER.name;
    stack.hosts["g2"] = { status: "maintenance" };
    expect(words((await stack.up()).stdout)).toMatch(
      /other.example is pending.*Nothing was changed/,
    );
    expect(await stack.names()).toEqual(before);

    account().zones[1] = OTHER;
    expect(await stack.mustUp()).not.toContain("was deleted");
    const moved = ["h1", "h2", "p2p"].map((label) => `${label}.${OTHER.name}`);
    expect((await stack.names()).records).toEqual([name("g1"), ...moved]);
    expect(JSON.stringify([...account().applications.values()])).not.toContain(LAB_ZONE);
    await must(stack, "preview", "--expect-no-changes");
  });

  it("are left with a new API token, by the command that a failed refresh names", async () => {
    await connect(name("g2"));
    const token = makeToken("all");
    account().tokens.splice(0, Infinity, token);
    stack.config = { "cloudflare:apiToken": token.value, "p2p:cloudflare": undefined };
    await stack.outputs();
    const up = (...more: string[]) => stack.command("up", "--yes", "--skip-preview", ...more);
    const { stderr } = await up("--stack", "lab", "--refresh");
    const advised = /store\s+the\s+new\s+ones\s+first:\n +npx fleet up (.*)/.exec(stderr)?.[1];
    expect(advised).toBe("--stack lab --refresh=false");
    expect(await up(...(advised ?? "").split(" "))).toMatchObject({ code: 0 });
    expect(await stack.names()).toEqual({
      tunnels: [],
      records: [name("g1")],
      access: ["0 applications", "0 policies", "0 serviceTokens"],
    });
  });
});
