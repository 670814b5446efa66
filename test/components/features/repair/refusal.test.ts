import { isSinceLastUp } from "../../../../components/features/repair/refusal";

const OVERRULED = "2027-01-01T12:05:00Z";
const confirmed = { at: "2027-01-01T12:00:00Z", inputs: {}, rollbacks: [OVERRULED], checkouts: {} };

it.each([
  ["after the confirmed up pauses repair", "2027-01-01T12:01:00Z", true],
  ["before it does not", "2027-01-01T11:59:00Z", false],
  ["that it has overruled does not, although that clock was ahead", OVERRULED, false],
])("a rollback %s", (_, at, pauses) => expect(isSinceLastUp(at, confirmed)).toBe(pauses));
