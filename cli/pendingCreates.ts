/**
 * Clears the pending creations of a killed run. The real CLI keeps them in the state and prints a warning at every
 * later `up`, although the program finds such objects and adopts or recreates them.
 */

/** This is the part of `pulumi stack export` that is read here. */
interface StackState {
  readonly deployment?: {
    readonly resources?: readonly { readonly urn: string; readonly type: string }[];
    readonly pending_operations?: readonly {
      readonly type: string;
      readonly resource: { readonly urn: string };
    }[];
  };
}

/** Returns whether this program has created the resource. A team's own project may contain others. */
const isOurs = (urn: string): boolean => /(::|\$)p2p:components:/.test(urn);

type Pulumi = (...args: string[]) => string | Promise<string>;

/**
 * Removes the pending creations after a successful `up`, with a message on standard error.
 * @param pulumi runs a Pulumi command on the stack and returns its output; throws if the command fails
 */
export async function clearPendingCreates(pulumi: Pulumi): Promise<void> {
  const { urns, stack } = await pendingCreates(pulumi);
  if (urns.length === 0 || stack === undefined) return;
  const others = urns.filter((urn) => !isOurs(urn));
  if (others.length > 0) {
    say(
      "A killed run left the creation of these unfinished. Check whether they exist, then run `pulumi refresh`, which asks what to do with each:",
      ...others.map((urn) => `  ${urn}`),
    );
    return;
  }
  const clear = ["refresh", "--clear-pending-creates"];
  const what = urns.length === 1 ? "1 creation" : `${urns.length} creations`;
  try {
    // Targets the stack itself, which has nothing to refresh: only the pending creations are removed.
    await pulumi(...clear, "--target", stack, "--yes", "--skip-preview", "--non-interactive");
    say(`Cleared from the state: ${what} that a killed run left unfinished.`);
  } catch (error) {
    say(
      `warning: the state still has ${what} that a killed run left unfinished; to clear it: pulumi ${clear.join(" ")}`,
      (error as Error).message,
    );
  }
}

function say(...lines: readonly string[]): void {
  process.stderr.write(lines.map((line) => `${line}\n`).join(""));
}

/** Returns the pending creations in the state, and the URN of the stack itself. */
async function pendingCreates(pulumi: Pulumi): Promise<{ urns: string[]; stack?: string }> {
  let state: StackState;
  try {
    state = JSON.parse(await pulumi("stack", "export")) as StackState;
  } catch {
    // Failing here must not make a successful run fail.
    return { urns: [] };
  }
  const { resources = [], pending_operations: operations = [] } = state.deployment ?? {};
  return {
    urns: operations.filter(({ type }) => type === "creating").map(({ resource }) => resource.urn),
    stack: resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.urn,
  };
}
