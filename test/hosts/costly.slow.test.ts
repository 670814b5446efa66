/** Each expensive text gives a plan or an error. `npm run bench -- costly` measures what they cost. */

import { loadInventory } from "../../hosts/inventory";
import { MAX_BYTES } from "../../hosts/limits";
import { COSTLY_TEXTS } from "./costlyTexts";

describe("texts that are expensive to parse", () => {
  it.each(COSTLY_TEXTS)("%s", (_name, make, expected) => {
    const text = make();
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(MAX_BYTES);
    const { plan, findings } = loadInventory(text, "hosts.yaml");
    const error = findings.find(({ severity }) => severity === "error");
    expect(plan ? "plan" : error?.code).toBe(expected);
  });
});
