/** In CI, one job previews, a person approves, and another job deploys. */

import {
  previewedState,
  withShownInputs,
} from "../../components/features/confirmation/shownInputs";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

it("an approval does not take back what a colleague has deployed since its preview", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  const deploy = (commit: number, variables = {}) => {
    stack.settings["source"] = sourceAt(commit);
    return stack.up(variables);
  };
  const approve = () =>
    withShownInputs(async () => {
      await stack.preview();
      return { FLEET_PREVIEWED_STATE: previewedState() };
    });

  await deploy(1, await approve());
  const approval = await approve();
  await deploy(2);
  await expect(deploy(1, approval)).rejects.toThrow("has changed since the approved preview");
  expect(stack.hosts.host("h1").commit).toBe(sourceAt(2).commit);

  await deploy(1, await approve());
  expect(stack.hosts.host("h1").commit).toBe(sourceAt(1).commit);
});
