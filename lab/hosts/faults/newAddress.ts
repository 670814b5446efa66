import { LabError } from "../../fleet/labError";
import { outgoingAddresses } from "../../fleet/network";
import { moveRouter } from "../router";
import { type Fault } from "./fault";

/** The host's router gets another public address, as at a provider or on a line at home. */
export const newAddress: Fault = {
  cutsOff: false,
  endsWithRestart: false,
  make: async (lab, machine) => {
    if (!machine.nat)
      throw new LabError("input", `${machine.name} has no router: its machine needs nat: true`);
    const [first, second] = outgoingAddresses(machine.address);
    await moveRouter(lab, machine, first, second);
  },
  undo: (lab, machine) => {
    const [first, second] = outgoingAddresses(machine.address);
    return moveRouter(lab, machine, second, first);
  },
};
