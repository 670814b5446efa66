import { isNewEnough } from "../../lab/fleet/goToolchain";
import { stackConfig } from "../../lab/fleet/program";
import { labTailscaleVersion, tailscaleVersion } from "../../lab/fleet/tailnetCache";

describe("isNewEnough", () => {
  it.each([
    ["go version go1.27.0 linux/amd64", false],
    ["go version go1.27.5 linux/amd64", true],
    ["go version go1.27 linux/amd64", false],
    ["go version go2.0.1 linux/amd64", true],
    ["go version go1.26.8 linux/amd64", false],
    ["go version go1.26 linux/amd64", false],
    ["go version go1.19.8 linux/amd64", false],
    ["", false],
  ])("%j: %s", (printed, expected) => {
    expect(isNewEnough(printed)).toBe(expected);
  });
});

describe("tailscaleVersion", () => {
  it("reads the version pinned in go.mod, among others or alone", () => {
    const many = "require (\n\tgithub.com/a/b v1.0.0\n\ttailscale.com v1.102.2\n)\n";
    expect([tailscaleVersion(many), tailscaleVersion("require tailscale.com v1.2.3\n")]).toEqual([
      "1.102.2",
      "1.2.3",
    ]);
    expect(() => tailscaleVersion("module x\n")).toThrow("no version of tailscale.com");
  });

  it("is that of the lab's own module", () => {
    expect(labTailscaleVersion()).toBe("1.106.7");
  });
});

describe("stackConfig with services", () => {
  it("adds the services' settings, and keeps the project's own values of an object", () => {
    const project = "config:\n  p2p:tailnet:\n    version: 1.0.0 # ours\n    keyMinutes: 5\n";
    const services = {
      "tailscale:baseUrl": "http://10.77.0.1:8081",
      "p2p:tailnet": { version: "1.106.7", loginServer: "http://10.77.0.1:8081" },
    };
    expect(stackConfig(project, "/run/x.yaml", services)).toBe(
      `config:
  p2p:tailnet:
    version: 1.0.0
    loginServer: http://10.77.0.1:8081
    keyMinutes: 5
  p2p:inventory: /run/x.yaml
  tailscale:baseUrl: http://10.77.0.1:8081
`,
    );
  });
});
