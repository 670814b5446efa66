import { type CommandDecision } from "../../../../components/fleet/conditions/commandDecision";
import { revocationOf } from "../../../../components/fleet/membership/revoked";
import { planOf } from "../../features/identity/fleet";
import { defer, waiting } from "../decisions";

const UNREACHABLE: CommandDecision = waiting("unreachable", "unreachable");

function decide(status: string | null, removal: CommandDecision | undefined, rules: object = {}) {
  const host = planOf({ w1: status === null ? null : { status } }).hosts.get("w1");
  return revocationOf(
    { name: "w1", host, removal, mayStillRun: status === "retired" },
    { limit: [], hasIdentity: true, isHeld: false, votersElsewhere: [], ...rules },
  );
}

it.each([
  ["retired", UNREACHABLE, "now", "now"],
  ["retired", defer("training"), "now", "later"],
  ["retired", waiting("limited", "left out"), "later", "later"],
  ["terminated", undefined, "now", "no"],
  [null, undefined, "now", "no"],
  ["maintenance", undefined, "no", "no"],
  ["retierd", undefined, "no", "no"],
])("%s with %j: %s with identities, %s without", (status, removal, ...expected) => {
  const found = [true, false].map((hasIdentity) => decide(status, removal, { hasIdentity }));
  expect(found).toEqual(expected);
});

it.each([{ limit: ["h1"] }, { isHeld: true }, { votersElsewhere: ["w1"] }])(
  "waits with %j",
  (rules) => expect(decide("retired", UNREACHABLE, rules)).toBe("later"),
);
