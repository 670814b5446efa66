import {
  decideWork,
  describeDrift,
  factsOf,
} from "../../../components/fleet/conditions/commandDecision";
import { type Facts } from "../../../components/host/facts";
import { type ProbeResult } from "../../../components/host/probe/types";

const degraded = (reason: string, facts: Partial<Facts> | null): ProbeResult => ({
  class: "degraded",
  facts: facts as Facts | null,
  reason,
  milliseconds: 1,
});
const decide = (probe: ProbeResult) =>
  decideWork(
    probe,
    false,
    () => [{ kind: "firewall", what: "firewall", want: "rules", is: "absent" }],
    "now",
  );

describe("a degraded host", () => {
  it("is changed when the run can install what is missing", () => {
    const probe = degraded("python3 is missing", { python: null, elevated: false });
    expect(factsOf(probe)).toEqual({ python: null, elevated: false });
    expect(decide(probe)).toMatchObject({ kind: "needed" });
  });

  it("is left unchanged without root: unknown facts are not drift", () => {
    const python = {} as Facts["python"];
    const probe = degraded("u is neither root nor has passwordless sudo", {
      python,
      elevated: false,
    });
    expect(factsOf(probe)).toBeUndefined();
    expect(decide(probe)).toMatchObject({
      kind: "waiting",
      cause: "unreachable",
      code: "unreachable",
      scope: "host",
      why: "degraded: u is neither root nor has passwordless sudo",
    });
  });

  it("is left unchanged when it returned no facts", () => {
    expect(decide(degraded("logged in, but gave no answer within 10 s", null))).toMatchObject({
      cause: "unreachable",
    });
  });
});

describe("a host outside p2p:limit", () => {
  const ready: ProbeResult = { class: "ready", facts: {} as Facts, milliseconds: 1 };
  const drift = [{ kind: "firewall" as const, what: "firewall", want: "rules", is: "absent" }];

  it("waits where another host would be changed", () => {
    expect(decideWork(ready, false, () => drift, "now")).toEqual({
      kind: "needed",
      drift,
      nonce: "now",
    });
    expect(decideWork(ready, true, () => drift, "now")).toMatchObject({
      kind: "waiting",
      cause: "limited",
      code: "limited",
      scope: "host",
      why: "held: outside p2p:limit",
    });
  });

  it("is in order without drift", () => {
    expect(decideWork(ready, true, () => [], "now")).toEqual({ kind: "in-order" });
  });
});

describe("the drift that a preview shows", () => {
  it("has everything about one file, also where two things are wrong with it", () => {
    const what = "service file";
    const edited = { what, want: "present", is: "edited", detail: "-# by hand" };
    const unread = { what, want: "read", is: "changed since systemd has read it" };
    expect(describeDrift([edited, unread, { what: "firewall", want: "on", is: "off" }])).toEqual({
      "service file": [
        "edited → present",
        "-# by hand",
        "changed since systemd has read it → read",
      ],
      firewall: "off → on",
    });
  });

  it("is shorter in an input of an update, which has what is wanted besides", () => {
    const edited = { what: "service file", want: "present", is: "edited", detail: "-by hand\n" };
    const detail = edited.detail + `+${"x".repeat(199)}`;
    const missing = { what: "tailscale", want: "1.102.2", is: "absent" };
    expect(describeDrift([{ ...edited, detail }, missing], true)).toEqual({
      "service file": ["edited → present", "-by hand", "… 1 more lines"],
      tailscale: "absent",
    });
    expect(describeDrift([missing])).toEqual({ tailscale: "absent → 1.102.2" });
  });
});
