import { notesOf } from "../../../components/fleet/run/warnings";
import { compareActivate } from "../../../components/host/compare";
import { type Facts, type OldDaemon } from "../../../components/host/facts";
import { textsOf } from "../../../components/host/notes/note";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { type ActivatePresent } from "../../../components/host/spec";
import { factsInOrder } from "../../../lab/simulation/factsInOrder";
import { planOf } from "./plans";

const options = { inventory: null, clusterToken: null };
const prepare = renderPrepare(planOf(), options);
const activate = renderActivate(planOf(), options);
const { user, launch } = activate.release;
const peers = launch.argv[launch.argv.indexOf("--peers") + 1] ?? "";

/** The command line of a hand-written unit. */
const old = (told: Record<string, string>, changes: Partial<OldDaemon> = {}): Partial<Facts> => ({
  port: [
    { pid: 9, ours: false, name: "ringrift-p2p.service, pid 9 (python3 p2p_orchestrator.py)" },
  ],
  oldDaemon: {
    manager: "ringrift-p2p.service",
    user,
    folder: launch.workingDirectory,
    told,
    ...changes,
  },
});

describe("a daemon that another tool set up", () => {
  const differences = (spec: ActivatePresent, changes: Partial<Facts>) =>
    compareActivate(spec, factsInOrder(prepare, activate, changes)).filter(({ what }) =>
      what.startsWith("daemon "),
    );
  const takeover = { ...activate, takeover: true };

  it("has drift in different settings, which matters only with takeover", () => {
    const told = { "--peers": "192.0.2.99:8770", "--port": "8770", RINGRIFT_P2P_VOTERS: "x" };
    expect(differences(takeover, old(told, { user: "root" }))).toEqual([
      { kind: "other", what: "daemon user", want: user, is: "root" },
      { kind: "other", what: "daemon --peers", want: peers, is: "192.0.2.99:8770" },
      { kind: "other", what: "daemon RINGRIFT_P2P_VOTERS", want: "not set", is: "x" },
    ]);
    expect(differences(activate, old(told))).toEqual([]);
  });

  it("has no drift when only the notation differs", () => {
    const reversed = peers.split(",").reverse();
    const told = {
      "--peers": reversed.map((address) => `http://${address}/`).join(", "),
      "--ringrift-path": `${launch.workingDirectory}/`,
    };
    expect(peers).toContain(",");
    expect(differences(takeover, old(told))).toEqual([]);
  });

  it("gives a note without takeover", () => {
    const facts = factsInOrder(prepare, activate, old({ "--peers": "192.0.2.99:8770" }));
    expect(textsOf(notesOf({ prepare, activate }, facts))).toEqual([
      "ringrift-p2p.service runs the daemon; p2p:takeover: true puts our service in its place, with one restart; " +
        `--peers becomes ${peers} (now 192.0.2.99:8770)`,
    ]);
    expect(textsOf(notesOf({ prepare, activate: takeover }, facts))).toEqual([]);
  });
});
