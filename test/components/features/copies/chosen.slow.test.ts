/** A chosen standby and its successor, with real forwarders, rsync and copiers on loopback. */

import * as fs from "node:fs";
import { join } from "node:path";
import { renderRules } from "../../../../components/features/copies/part";
import { dataRulesOf } from "../../../../components/features/copies/standbyRules";
import { WITHOUT_STANDBY } from "../../../../components/fleet/settings/features/standby";
import { eventually } from "../../../eventually";
import { cleanUp } from "../paths/forwarders";
import { age, end, type Node, PAUSE, startNodes, write } from "./nodes";
import { add, confirms, ELO, MODEL, rows } from "./standbyNodes";

jest.setTimeout(300_000);
afterEach(cleanUp);

/** Gives the nodes the rules of a run that has chosen this standby for the leader `l`. */
function choose(standby: string, nodes: readonly Node[]): void {
  const settings = { ...WITHOUT_STANDBY, interval: 1 };
  const chosen = { ...settings, host: standby, isChosen: true };
  for (const { forwarder, folder } of nodes) {
    const { name } = forwarder;
    const config = { standby: settings, failover: null };
    const rules = dataRulesOf(name, chosen, [], config, { coordinator: "l" });
    const text = renderRules({ name, coordinator: name === "l" }, {}, rules);
    write(join(folder, "copies.json"), text ?? '{"rules": []}');
  }
}

it("is heard by a leader that does not know its name, and clears its store for its successor", async () => {
  const { l, s, n } = (await startNodes("l", "s", "n")).all;
  add(l, 10);
  l.write(MODEL, "promoted");
  choose("s", [l, s, n]);
  const first = s.start();
  await confirms(s);

  fs.renameSync(l.path("models/.p2p-marker"), l.path("marker"));
  await eventually(
    () =>
      fs
        .readFileSync(join(l.folder, "state/expected.json"), "utf8")
        .includes('"reported": "the marker') || undefined,
    PAUSE,
  );
  fs.renameSync(l.path("marker"), l.path("models/.p2p-marker"));
  await confirms(s);
  await end(first);

  add(l, 1);
  choose("n", [l, s, n]);
  const second = n.start();
  await confirms(n);
  // A file is sent only once it has been at rest for a moment, and this standby rewrites its records every second.
  await end(second);
  for (const name of ["copy", "manifest"]) age(n.path(`data/standby/${name}.json`));
  s.start();
  const copied = () => s.files().filter((file) => /\.(db|pth)$|\/objects\//.test(file));
  // The generation from before the loss is pinned, and stays.
  const pinned = [expect.stringMatching(/^data.standby.generations.*unified_elo.db$/)];
  await eventually(() => expect(copied()).toEqual(pinned) ?? true, PAUSE);
  expect(rows(n, `data/standby/latest/${ELO}`)).toBe(11);
});
