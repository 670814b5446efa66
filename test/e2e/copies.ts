/** RingRift's rules for copies, and `fleet drain --collect`, between a machine and a container. */

import { TRANSFER_SSH } from "../../components/features/copies/transfers/part";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { hashNumber, loopbackAddress } from "../../hosts/plan/number";
import { eventually } from "../eventually";
import { type LabFleet } from "./labFleet";
import { type SharedLab } from "./sharedLab";

const HOSTS = ["h4", "c2"];
const SERVICE = "~/ringrift/ai-service";
const GAMES = "data/selfplay/p2p/hex8_2p/1/games.db";
const PLAY = `import sqlite3; sqlite3.connect("${GAMES}").executescript("PRAGMA journal_mode=wal; CREATE TABLE games (id)")`;

/** Needs h4 as the leader and c2, converged with forwarders; leaves them with rules. */
export function copyTests(lab: SharedLab): void {
  let fleet: LabFleet;

  const on = (host: string, command: string) => fleet.on(host, `cd ${SERVICE}; ${command}`);
  const arrives = (host: string, path: string) =>
    eventually(() => on(host, `cksum < ${path}`), 500);

  beforeAll(() => {
    fleet = lab();
  });

  it("lets a worker fetch from a training folder that is a link to another disk", async () => {
    const disk = "sudo install -d -o ubuntu /mnt/big && mv data/training /mnt/big/npz";
    await on("h4", `${disk} && ln -s /mnt/big/npz data/training && ln -s /etc data/etc`);
    await on("h4", "echo samples > data/training/hex8_2p.npz");
    const fetch = (path: string) =>
      `rsync -az -e ${TRANSFER_SSH} ${loopbackAddress(hashNumber("h4"))}:'${SERVICE}/${path}' /tmp/`;
    expect(await on("c2", `${fetch("data/training/hex8_2p.npz")}; cat /tmp/hex8_2p.npz`)).toBe(
      "samples",
    );
    expect(await on("c2", `${fetch("data/etc/passwd")} 2>&1; true`)).toContain("not followed");
    await on("h4", "rm data/etc");
  });

  it("brings models out and games in, and restarts no daemon for its rules", async () => {
    const started = await fleet.startTimes(HOSTS);
    const rules = Object.entries(RINGRIFT_COPIES).map(([name, rule]) => [
      name,
      { ...rule, interval: 2, ...(rule.to === "trainers" && { to: "c*" }) },
    ]);
    fleet.configure("p2p:copies", Object.fromEntries(rules));
    await on("h4", "head -c 3M /dev/urandom > models/canonical_hex8_2p.pth");
    await on("c2", `mkdir -p $(dirname ${GAMES}); python3 -c '${PLAY}'`);
    await on("c2", "echo never reported > models/candidate_hex8_2p.pth");
    await fleet.mustUp();
    for (const [from, to, path, place] of [
      ["h4", "c2", "models/canonical_hex8_2p.pth", "."],
      ["h4", "c2", "data/training/hex8_2p.npz", "."],
      ["c2", "h4", GAMES, "data/games/synced/c2"],
      ["c2", "h4", "models/candidate_hex8_2p.pth", "data/candidates/c2"],
    ] as const)
      expect(await arrives(to, `${place}/${path}`)).toBe(await arrives(from, path));
    expect(await fleet.startTimes(HOSTS)).toEqual(started);
  });

  it("collects what only the container has, and nothing that a rule has brought", async () => {
    const drain = (...args: string[]) =>
      fleet.command("drain", "c2", ...args, "--yes", "--stack", "lab");
    const { code, stdout, stderr } = await drain("--collect", "--timeout", "0");
    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(stdout).toMatch(/c2: collected \d+ files .* in data\/collected\/c2 on the leader/);
    expect(stdout).not.toContain("old.");
    // The daemon's own selfplay goes on.
    const found = "cd data/collected/c2; find * -type f ! -path '*/selfplay_*' | sort";
    expect(await on("h4", found)).toBe("data/games/old.jsonl\nmodels/old.pth");
    expect((await drain("--end")).code).toBe(0);
  });
}
