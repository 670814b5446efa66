import { createRequire } from "node:module";
import { join } from "node:path";
import { measureProbe, startServers } from "../../../bench/probeCost";

const root = join(__dirname, "..", "..", "..", "..");
const { bundle } = createRequire(join(root, "package.json"))("./bin/runtime/bundle.js") as {
  bundle: (entry: string, external: string[]) => string;
};

describe("a probe of sixty hosts", () => {
  // Processor time of this process only, so that other load affects neither side of the ratio.
  it("costs the controller little more than its handshakes", async () => {
    const servers = await startServers(bundle("test/bench/sshServers.ts", ["ssh2"]));
    try {
      // Other processes evict this one's CPU caches, so a ratio above the limit only counts if it is repeated.
      let isLittle = false;
      for (let tries = 0; !isLittle && tries < 5; tries += 1) {
        const { floor, asked, probe } = await measureProbe(servers, 60, 3);
        const shown = [floor, asked, probe].map(({ cpu }) => `${Math.round(cpu * 1000)} ms`);
        process.stdout.write(`floor, with a bare command, probe: ${shown.join(", ")}\n`);
        isLittle = probe.cpu / floor.cpu < 2.5 && probe.cpu / asked.cpu < 2;
      }
      expect(isLittle).toBe(true);
    } finally {
      await servers.stop();
    }
  }, 600_000);
});
