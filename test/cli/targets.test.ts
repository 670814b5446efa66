import { withFleetTarget } from "../../cli/shared/pulumiRuns/fleetTarget";

const ANY_FLEET = "--target=**p2p:components:Fleet::*";
const STACK = "pulumi:pulumi:Stack";
const TARGET = ["-t", "**h1-*"];

/** @param types of the resources in the state */
function complete(types: readonly string[], ...args: string[]): Promise<string[]> {
  const resources = types.map((type) => ({ type, urn: `urn:pulumi:prod::p2p::${type}::one` }));
  return withFleetTarget(args, () => JSON.stringify({ deployment: { resources } }));
}

describe("the component", () => {
  it.each([[[]], [[STACK]]])("is a target too in a new stack with %j", async (types) => {
    expect(await complete(types, ...TARGET)).toEqual([...TARGET, ANY_FLEET]);
  });

  it("does not lead --target-dependents to the whole fleet", async () => {
    expect(await complete([], ...TARGET, "--target-dependents")).toEqual([...TARGET, ANY_FLEET]);
  });

  it.each([
    [
      [STACK, "p2p:components:Fleet"],
      [...TARGET, "--target-dependents"],
    ],
    [[STACK, "command:local:Command"], TARGET],
    [[], [...TARGET, ANY_FLEET]],
    [[], ["-m", "-t**h1-*", "--exclude", "**h2-*"]],
  ])("is not added with the resources %j and the arguments %j", async (types, args) => {
    expect(await complete(types, ...args)).toEqual(args);
  });
});

describe("the state", () => {
  it("is that of the run's stack and folder, and is read only if there are targets", async () => {
    const pulumi = jest.fn<string, string[]>(() => "{}");
    await withFleetTarget(["--yes", "-s", "prod"], pulumi);
    expect(pulumi).not.toHaveBeenCalled();
    await withFleetTarget(["-ysprod", "-C", "infra", ...TARGET], pulumi);
    expect(pulumi.mock.calls).toEqual([["stack", "export", "--stack=prod", "--cwd=infra"]]);
  });

  it("changes no argument if it cannot be read", async () => {
    expect(await withFleetTarget(TARGET, () => Promise.reject(new Error("no")))).toEqual(TARGET);
  });
});
