/** The package's programs, each with the packages that stay outside of its bundle. */
exports.ENTRY_POINTS = {
  // The program has to use the same copy of the SDK as its runner.
  "index.ts": ["@pulumi/*", "ssh2", "undici"],
  "components/program/declare.ts": ["@pulumi/*", "ssh2", "undici"],
  "components/fleet/common/previewReader.ts": [],
  // undici is large, and loaded only for a call to an API.
  "cli/main.ts": ["ssh2", "undici"],
  "lab/engine/launch/launcher.ts": [],
  "lab/providers/command/main.ts": ["ssh2"],
  "lab/providers/cloudflare/main.ts": [],
  "lab/providers/tailscale/main.ts": [],
  "lab/cloudflare/main.ts": [],
  "lab/fleet/packageServerMain.ts": [],
  "policy/pack.ts": ["@pulumi/*"],
};
