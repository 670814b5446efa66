/** Creates and destroys a small fleet with the real CLI, and with the embedded engine. */

import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { itUnless } from "../skip";
import { findRealCli } from "./engine";
import { compareOnLab } from "./onLab";

const it = itUnless(whyNoLab(machineFacts()));

it("gets the same from both engines with this project on a lab", async () => {
  await findRealCli();
  const { embedded, real } = await compareOnLab();
  expect(embedded).toEqual(real);
}, 1_800_000);
