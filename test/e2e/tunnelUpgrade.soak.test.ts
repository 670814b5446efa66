/** A stack with tunnels that 0.8.0 has made, on the real CLI. No host is logged in to. */

import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { hasCommit, unpackCommit } from "../history";
import { itUnless } from "../skip";
import { CloudflareStack } from "./cloudflareStack";

jest.setTimeout(900_000);

const RELEASE = "88389df7";

let stack: CloudflareStack | undefined;
afterAll(() => stack?.close());

itUnless(!hasCommit(RELEASE) && "needs the released commit")(
  "changes nothing at Cloudflare in the upgrade, or on the way back",
  async () => {
    stack = await CloudflareStack.start();
    const { journal } = stack.cloudflare.stand.api;
    const writes = () => journal.all().filter(({ method }) => method !== "GET");
    const [release, saved] = [join(stack.folder, "release"), join(stack.folder, "saved.json")];
    await unpackCommit(RELEASE, release);
    for (const name of ["g2", "g3", "g4"]) stack.hosts[name] = {};
    stack.useVersion(release);
    expect(await stack.mustUp()).toContain("p2p-fleet 0.8.0");
    await stack.pulumi("stack", "export", "--file", saved);
    const [before, { tunnels }] = [writes(), await stack.outputs()];
    expect((await stack.names()).records).toHaveLength(7);

    stack.useVersion(projectRoot());
    await stack.mustUp();
    expect([writes(), (await stack.outputs())["tunnels"]]).toEqual([before, tunnels]);

    stack.useVersion(release);
    await expect(stack.mustUp()).rejects.toThrow("knows formats up to 6");
    await stack.pulumi("stack", "import", "--file", saved);
    await stack.mustUp();
    expect(writes()).toEqual(before);
  },
);
