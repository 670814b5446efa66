import { clearPendingCreates } from "../../cli/shared/pulumiRuns/pendingCreates";

// test/e2e/tunnelResources.soak.test.ts proves that the real CLI accepts the command and loses no object.

const STACK = "urn:pulumi:prod::team::pulumi:pulumi:Stack::team-prod";
const OURS =
  "urn:pulumi:prod::team::team:fleet:Fleet$p2p:components:P2pHost$command:remote:Command::h1-prepare";
const THEIRS = "urn:pulumi:prod::team::aws:ec2/instance:Instance::queue";

/** Commands run, and messages printed, for a stack whose last runs were killed while creating these resources. */
async function clearing(
  urns: readonly string[],
  failing = "nothing",
): Promise<{ ran: string[]; said: string }> {
  const ran: string[] = [];
  let said = "";
  const written = jest.spyOn(process.stderr, "write").mockImplementation((text) => {
    said += String(text);
    return true;
  });
  const state = {
    resources: [{ urn: STACK, type: "pulumi:pulumi:Stack" }],
    pending_operations: urns.map((urn) => ({ type: "creating", resource: { urn } })),
  };
  await clearPendingCreates((...args) => {
    ran.push(args.join(" "));
    if (args[0] === failing) throw new Error("it is locked");
    return args[0] === "stack" ? JSON.stringify({ version: 3, deployment: state }) : "";
  });
  written.mockRestore();
  return { ran, said };
}

describe("clearPendingCreates", () => {
  it("does nothing when no run was killed", async () => {
    expect(await clearing([])).toEqual({ ran: ["stack export"], said: "" });
  });

  it("clears pending creates of this program", async () => {
    const { ran, said } = await clearing([OURS, OURS.replace("prepare", "secrets")]);
    expect(ran).toEqual([
      "stack export",
      `refresh --clear-pending-creates --target ${STACK} --yes --skip-preview --non-interactive`,
    ]);
    expect(said).toBe("Cleared from the state: 2 creations that a killed run left unfinished.\n");
  });

  it("changes nothing when a pending create is another resource of the team, and names it", async () => {
    const { ran, said } = await clearing([OURS, THEIRS]);
    expect(ran).toEqual(["stack export"]);
    expect(said).toContain(`\n  ${THEIRS}\n`);
    expect(said).toContain("`pulumi refresh`");
    expect(said).not.toContain(OURS);
  });

  it("prints the manual steps when it fails, and nothing when the state cannot be read", async () => {
    expect((await clearing([OURS], "refresh")).said).toBe(
      "warning: the state still has 1 creation that a killed run left unfinished; to clear it: pulumi refresh --clear-pending-creates\nit is locked\n",
    );
    expect((await clearing([OURS], "stack")).said).toBe("");
  });
});
