import { readPaths } from "../readers";

const KEYS =
  "enabled, inboundPort, adminPort, socks, caFile, probeSeconds, standbySeconds, timeoutSeconds, misses, returns, settleSeconds";

function read(raw: Record<string, unknown>) {
  const told: unknown[] = [];
  const settings = readPaths(raw, (...mistake) => told.push(mistake));
  return { settings, told };
}

describe("p2p:paths", () => {
  it("is on by default", () => {
    expect(read({})).toEqual({
      settings: {
        inboundPort: 8779,
        adminPort: 8778,
        socks: "127.0.0.1:1055",
        caFile: null,
        probeSeconds: 5,
        standbySeconds: 10,
        timeoutSeconds: 3,
        misses: 2,
        returns: 3,
        settleSeconds: 60,
      },
      told: [],
    });
  });

  it("follows the configuration when it is set", () => {
    expect(read({ enabled: false })).toEqual({ settings: null, told: [] });
    expect(read({ enabled: "auto", misses: 4 }).settings).toMatchObject({ misses: 4 });
  });

  it.each([
    [{ enabled: "on" }, ["paths.enabled", "true or false", "on"]],
    [{ inboundPort: 0 }, ["paths.inboundPort", "a TCP port", 0]],
    [{ misses: 1.5 }, ["paths.misses", "an integer from 1 to 100", 1.5]],
    [{ probeSeconds: "5" }, ["paths.probeSeconds", "a number of seconds from 0.1 to 600", "5"]],
    [{ caFile: "ca.pem" }, ["paths.caFile", "an absolute path on the hosts", "ca.pem"]],
    [
      { settleSecond: 1 },
      ["paths", `only ${KEYS} (did you mean "settleSeconds"?)`, "settleSecond"],
    ],
  ])("reports mistakes: %j", (raw, mistake) => {
    expect(read(raw)).toEqual({ settings: null, told: [mistake] });
  });

  it("needs two ports", () => {
    expect(read({ inboundPort: 8778 }).told).toEqual([
      ["paths.adminPort", "another port than inboundPort", 8778],
    ]);
  });
});
