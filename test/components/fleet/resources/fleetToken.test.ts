import * as pulumi from "@pulumi/pulumi";
import { decideToken } from "../../../../components/fleet/common/token";
import {
  whyTokenInvalid,
  tokenHolders,
  tokenNotes,
  tokenOf,
} from "../../../../components/fleet/converge/fleetToken";
import { type HostGoal } from "../../../../components/fleet/run/goals";
import { type Facts } from "../../../../components/host/facts";
import { clusterTokenPath } from "../../../../components/host/names";
import { type ProbeResult } from "../../../../components/host/probe/types";
import { renderActivate, renderPrepare } from "../../../../components/host/render";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { planOf } from "../../host/plans";

const PATHS: NonNullable<Facts["paths"]> = {
  watched: {},
  cutOff: [],
  waiting: [],
  mistake: null,
  troubles: [],
  error: null,
  lendsToken: true,
  relays: {},
};
const BEHIND = { listening: [{ address: "127.0.0.1", port: 8770 }], paths: PATHS };

/** The token holder of a fleet of one host with this plan and these facts. */
const holderOf = (
  listen: string,
  changes: Partial<Facts> | null,
  limit: readonly string[] = [],
) => {
  const plan = planOf({ listen });
  const options = { inventory: null, clusterToken: null };
  const [prepare, activate] = [renderPrepare(plan, options), renderActivate(plan, options)];
  const goal = { name: "h4", prepare, activate } as unknown as HostGoal;
  const probe: ProbeResult =
    changes === null
      ? { class: "unreachable", kind: "timed-out", reason: "silence", milliseconds: 1 }
      : ({ class: "ready", facts: factsInOrder(prepare, activate, changes) } as ProbeResult);
  return tokenHolders([goal], new Map([["h4", probe]]), "d2", { limit })[0];
};

describe("the fleet's token", () => {
  it.each([
    ["", "it is blank"],
    [" \n", "it is blank"],
    ["0123456789abcdef\n", "it has a blank or a line break before or after it"],
    ["two words of it", "only visible ASCII characters without blanks can be sent"],
    ["line\nof its own", "only visible ASCII characters without blanks can be sent"],
    ["schlüssel-1234", "only visible ASCII characters without blanks can be sent"],
    ["1234567", "it has fewer than 8 characters, and can be guessed"],
    ["x".repeat(4097), "it has more than 4096 characters"],
    ["x".repeat(4096), undefined],
    [`'$(id)"\\;{}%`, undefined],
  ])("%j: %s", (token, mistake) => {
    expect(whyTokenInvalid(token)).toBe(mistake);
  });

  it("rejects an invalid token without printing it, and is null when not set", async () => {
    await expect(tokenOf({ clusterToken: pulumi.secret("a planted token") })).rejects.toThrow(
      "p2p:clusterToken: only visible ASCII characters without blanks can be sent. Make one with openssl rand -hex 32",
    );
    expect(await tokenOf({ clusterToken: pulumi.secret("planted-token") })).toEqual({
      text: "planted-token",
      digest: expect.stringMatching(/^[0-9a-f]{32}$/) as string,
    });
    expect(await tokenOf({ clusterToken: undefined })).toBeNull();
  });
});

describe("what a host has of the cluster token", () => {
  it("counts a forwarder only when no path bypasses it, before and after the run", () => {
    expect(holderOf("127.0.0.1", BEHIND)?.addsToken).toBe(true);
    expect(holderOf("0.0.0.0", BEHIND)?.addsToken).toBe(false);
    const open = [...BEHIND.listening, { address: "0.0.0.0", port: 8770 }];
    expect(holderOf("127.0.0.1", { ...BEHIND, listening: open })?.addsToken).toBe(false);
    const other = [...BEHIND.listening, { address: "0.0.0.0", port: 8779 }];
    expect(holderOf("127.0.0.1", { ...BEHIND, listening: other })?.addsToken).toBe(true);
  });

  it("ignores a forwarder that does not run, or is too old to add the token", () => {
    expect(holderOf("127.0.0.1", { ...BEHIND, paths: null })?.addsToken).toBe(false);
    const old = { ...PATHS, lendsToken: false };
    expect(holderOf("127.0.0.1", { ...BEHIND, paths: old })?.addsToken).toBe(false);
  });

  it("can be written where the run can log in, unless the host is outside p2p:limit", () => {
    expect(holderOf("127.0.0.1", null)).toEqual({
      name: "h4",
      canHave: false,
      requires: undefined,
      addsToken: false,
    });
    expect(holderOf("127.0.0.1", BEHIND)?.canHave).toBe(true);
    expect(holderOf("127.0.0.1", BEHIND, ["other"])?.canHave).toBe(false);
    const secrets = { [clusterTokenPath("d2")]: { digest: "d2", mode: "0600", owner: "root" } };
    expect(holderOf("127.0.0.1", { ...BEHIND, secrets }, ["other"])?.canHave).toBe(true);
  });
});

describe("the warning about a switch of the token", () => {
  const host = (name: string, addsToken: boolean, canHave = true) => ({
    name,
    canHave,
    requires: "old",
    addsToken,
  });
  const on = { paths: {} as never };

  it("is empty when the switch goes in waves, or no token is set", () => {
    expect(tokenNotes(decideToken("new", [host("a", true)]), on)).toEqual([]);
    expect(tokenNotes(decideToken("old", [host("a", false)]), on)).toEqual([]);
  });

  it("names hosts without a forwarder, or says that paths are off, and what follows", () => {
    const decision = decideToken("new", [host("b", false), host("a", false), host("c", true)]);
    expect(tokenNotes(decision, on)).toEqual([
      expect.stringMatching(
        /^the cluster token is switched by all daemons at once, since there is no path forwarder on a, b: .*no quorum/,
      ),
    ]);
    expect(tokenNotes(decision, { paths: null })).toEqual([
      expect.stringMatching(
        /at once, since p2p:paths is off: .* without an interruption: to avoid it, turn the forwarders on and run up first$/,
      ),
    ]);
  });

  it("names the hosts that delay the switch", () => {
    const decision = decideToken("new", [host("a", false), host("b", true, false)]);
    expect(tokenNotes(decision, on)).toEqual([
      "p2p:requireAuth waits for hosts that do not have the token yet: b",
    ]);
  });
});
