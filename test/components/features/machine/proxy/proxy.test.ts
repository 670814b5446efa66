import { spawnSync } from "node:child_process";
import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";
import { proxyOf, readProxyLogins } from "../../../../../components/host/proxy/proxy";
import { withProxy } from "../../../../../components/host/proxy/proxyShell";
import { readProxy } from "../../../../../hosts/proxy";
import { HOST_SCHEMA } from "../../../../../hosts/schema";

const OFFICE = "http://proxy.example.com:3128";

const read = (values: Record<string, string>) =>
  readSettings({ names: Object.keys(values), get: (name) => values[name] });

describe("p2p:proxy", () => {
  it("keeps its login out of the setting", () => {
    const { settings, mistakes } = read({ proxy: "http://al:p%40ss@proxy.example.com:3128" });
    expect([settings.proxy, mistakes]).toEqual([OFFICE, []]);
    expect(settings.logins).toMatchObject([{ setting: "proxy", user: "al", password: "p@ss" }]);
  });

  it.each(["socks5://al:hunter2@p:1080", "http://al:hunter2@p:99999", "al:hunter2@p:3128"])(
    "refuses %s without showing the password",
    (proxy) => {
      const { mistakes } = read({ proxy });
      expect(mistakes).toEqual([expect.stringMatching(/^p2p:proxy: expected system, none, or /)]);
      expect(mistakes[0]).not.toContain("hunter2");
    },
  );

  it("is no mistake for a command that cannot decrypt it", () => {
    expect(read({ proxy: "[secret]" }).mistakes).toEqual([]);
  });

  it("has exceptions as a list or with commas", () => {
    for (const noProxy of ['[".a.test","192.0.2.0/24"]', ".a.test, 192.0.2.0/24"])
      expect(read({ noProxy }).settings.noProxy).toEqual([".a.test", "192.0.2.0/24"]);
    expect(read({ noProxy: "http://a.test" }).mistakes).toHaveLength(1);
  });
});

describe("a host's proxy", () => {
  const logins = readProxyLogins(`http://al:one@Proxy.example.com:3128/ http://bo:two@lab.test`);
  const fleet = { proxy: OFFICE, noProxy: [], logins: logins ?? [] };

  it("is the entry's, else the fleet's, with only that proxy's login", () => {
    expect(proxyOf({}, fleet)).toMatchObject({ use: OFFICE, login: { password: "one" } });
    expect(proxyOf({ proxy: readProxy("http://lab.test") }, fleet)).toMatchObject({
      use: "http://lab.test:80",
      setting: "p2p_proxy",
      login: { password: "two" },
    });
    expect(proxyOf({ proxy: "none" }, fleet)).not.toHaveProperty("login");
    expect(proxyOf({ proxy: "system" }, fleet)).toBeUndefined();
  });

  it("cannot have a login in the inventory, and needs one in p2p:proxyLogins", () => {
    const { error } = HOST_SCHEMA.p2p_proxy.safeParse("http://al:one@lab.test");
    expect(error?.issues[0]?.message).toMatch(/p2p:proxyLogins\), got "http:\/\/\*{4}@lab.test"$/);
    expect(readProxyLogins("http://lab.test")).toBeUndefined();
  });
});

describe("the installation of Python", () => {
  it("gets the proxy from stdin, and leaves the rest of stdin to the script", () => {
    const login = { address: OFFICE, user: "al", password: "it's $(id)" };
    const { command, stdin } = withProxy(
      { command: `exec sh -c 'echo "$https_proxy $no_proxy"; cat'`, stdin: "rest\n" },
      { use: OFFICE, setting: "p2p:proxy", noProxy: [".a.test"], login },
    );
    expect(command).not.toContain("proxy");
    const { stdout } = spawnSync("sh", ["-c", command], { input: stdin, encoding: "utf8" });
    expect(stdout).toMatch(
      /^http:\/\/al:it's%20%24\(id\)@proxy.example.com:3128 localhost,127.0.0.1,::1,.a.test\S*\nrest\n$/,
    );
  });
});
