/** The agent's own record of its version, and its refusal of a newer format. */

import { phaseText, stageScript } from "../../../components/host/remoteText";
import { parseVerdict } from "../../../components/host/verdict";
import { FORMAT, THIS_VERSION } from "../../../components/shared/version";
import { describeInBox } from "./boxAgent";

const STATE = "/opt/ringrift-p2p/state/state.json";
const NEWER = { version: "9.1.0", format: FORMAT + 1 };
const FILES = "find /opt/ringrift-p2p -type f -exec cksum {} + | sort";

describeInBox("a host's record of the version", {}, (host) => {
  const run = (phase: Parameters<typeof phaseText>[0], request: object) =>
    parseVerdict(host().box.exec({ command: phaseText(phase), stdin: JSON.stringify(request) }));

  it("is written by the first command, and protects a newer format from every command", () => {
    host().stage();
    expect(host().facts().writtenBy).toBeNull();
    expect(run("secrets", { node: "c2", files: [] })).toMatchObject({ value: { ok: true } });
    expect(host().facts().writtenBy).toEqual(THIS_VERSION);

    host().sh(`echo '${JSON.stringify({ writtenBy: NEWER })}' > ${STATE}`);
    const before = host().sh(FILES);
    const error = expect.stringContaining("install p2p-fleet 9.1.0 or newer") as string;
    expect([host().stage(), host().leave()]).toMatchObject([{ error }, { error }]);
    for (const phase of ["prepare", "secrets", "activate", "restart", "rollback", "drain"] as const)
      expect(run(phase, { node: "c2" })).toMatchObject({ value: { ok: false, error } });
    expect(host().sh(FILES)).toBe(before);
    expect(host().facts().writtenBy).toEqual(NEWER);

    host().box.exec(stageScript({}, null, true));
    expect(host().facts().writtenBy).toEqual(THIS_VERSION);
  });

  it("protects a newer version of this format from runs, also after another command", () => {
    const writtenBy = { version: "0.100.0", format: FORMAT };
    host().stage();
    host().sh(`echo '${JSON.stringify({ writtenBy })}' > ${STATE}`);
    expect(host().stage()).toMatchObject({ ok: true });
    expect(JSON.stringify(run("restart", { node: "c2" }))).toContain("no release is installed");
    const error = expect.stringContaining("--allow-downgrade") as string;
    for (const phase of ["prepare", "secrets", "join", "activate"] as const)
      expect(run(phase, { node: "c2" })).toMatchObject({ value: { ok: false, error } });
    expect(host().facts().writtenBy).toEqual(writtenBy);

    host().box.exec(stageScript({}, null, true));
    expect(run("secrets", { node: "c2", files: [] })).toMatchObject({ value: { ok: true } });
  });
});
