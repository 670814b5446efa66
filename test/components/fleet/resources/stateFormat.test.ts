import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { quietly } from "../../mocks";
import { preview } from "../../preview";

const HOSTS = { h1: { release: "r" }, h2: { release: null } };

// test/e2e/teamProject.soak.test.ts continues a stack of the first version with the real CLI.
describe("the parents of the hosts' commands", () => {
  quietly();
  const folder = mkdtempSync(join(tmpdir(), "fleet-format-"));
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Previews a stack whose last run had these outputs. */
  async function previewAfter(previous: object) {
    const { outputs, registered } = await preview(folder, { previous });
    const { stateFormat } = outputs;
    const parents = registered.filter(({ type }) => type === "p2p:components:P2pHost");
    return {
      stateFormat,
      parents: parents.map(({ name }) => name).filter((name) => !name.startsWith("delete guard")),
    };
  }

  it("are one for all hosts in a new stack, also in its later runs", async () => {
    const one = { stateFormat: 2, parents: ["host commands", "hosts"] };
    expect(await previewAfter({})).toEqual(one);
    expect(await previewAfter({ hosts: HOSTS, stateFormat: 2 })).toEqual(one);
  });

  it("stay one for each host in a stack that has them, so that nothing is deleted", async () => {
    expect(await previewAfter({ hosts: HOSTS })).toEqual({ parents: ["all hosts", "h1", "h2"] });
  });
});
