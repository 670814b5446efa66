import { splitCommand } from "../../../../../components/fleet/settings/features/serviceCommand";
import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";
import { readServices } from "../../../features/services/read";

const ENTRY = { command: "python a.py", hosts: "all" };

const mistakesOf = (services: unknown): string =>
  readSettings({
    names: ["services"],
    get: (key) => (key === "services" ? JSON.stringify(services) : undefined),
  }).mistakes.join("\n");

describe("a command as text", () => {
  it.each([
    ["  python  a.py --n=1\n", ["python", "a.py", "--n=1"]],
    [`sh -c 'a | b > "$C"'`, ["sh", "-c", `a | b > "$C"`]],
    [String.raw`a "b \"c\" \$d" e\ f ""`, ["a", 'b "c" $d', "e f", ""]],
    ["a --name='x y'z", ["a", "--name=x yz"]],
  ])("splits %j", (text, words) => {
    expect(splitCommand(text)).toEqual({ words });
  });

  it.each(["a && b", "a > log", "a $HOME", 'a "$HOME"', "~/bin/a", "a *.db", "a\nb", "a # b"])(
    "refuses %j, which needs a shell",
    (text) => {
      expect(splitCommand(text)).toEqual({ expected: expect.stringContaining("[sh, -c,") });
    },
  );
});

describe("p2p:services", () => {
  it("has defaults, and takes what Pulumi passes as text", () => {
    const given = { command: ["a", 5], hosts: "h1, vast-*", ports: ["81"], env: { A: false } };
    expect(readServices({ one: given })["one"]).toEqual({
      command: ["a", "5"],
      hosts: ["h1", "vast-*"],
      ports: [81],
      env: { A: "false" },
      memory: null,
      startSeconds: 10,
    });
  });

  it.each([
    [{ Loop: ENTRY }, "lower case letters"],
    [{ "../a": ENTRY }, "lower case letters"],
    [[ENTRY], "a mapping of names to services"],
    [{ a: "python a.py" }, "p2p:services.a: expected a mapping with command and hosts"],
    [{ a: { hosts: "all" } }, "p2p:services.a.command: expected a command"],
    [{ a: { command: "a" } }, "p2p:services.a.hosts: expected leader, all, or host patterns"],
    [{ a: { ...ENTRY, command: " " } }, "expected a command"],
    [{ a: { ...ENTRY, command: ["a", {}] } }, "expected a command"],
    [{ a: { ...ENTRY, command: "a 'b" } }, "quotes are closed"],
    [{ a: { ...ENTRY, command: "A=1 python a.py" } }, "variables belong in env"],
    [{ a: { ...ENTRY, hosts: ["leader", "h2"] } }, "leader or all alone"],
    [{ a: { ...ENTRY, port: 1 } }, 'did you mean "ports"'],
    [{ a: { ...ENTRY, ports: [22] } }, "p2p:services.a.ports[0]: expected a port"],
    [{ a: { ...ENTRY, env: { PATH: "/x" } } }, "that the stack does not set itself"],
    [{ a: { ...ENTRY, memory: "8" } }, "p2p:services.a.memory: expected a size"],
    [Object.fromEntries(Array.from({ length: 17 }, (_, at) => [`a${at}`, ENTRY])), "at most 16"],
  ])("refuses mistake %#", (services, message) => {
    expect(mistakesOf(services)).toContain(message);
  });
});
