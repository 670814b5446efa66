import { requestOf } from "../../cli/shared/remote/statusRequest";
import { factsRequest } from "../../components/host/compare";
import { renderActivate, renderPrepare } from "../../components/host/render";
import { WORK_NEEDS } from "../../components/ringrift/packages";
import { planOf } from "../components/host/plans";

describe("the probe of fleet status", () => {
  it.each([
    ["systemd", planOf()],
    ["own", planOf({ supervisor: "own", provider: "vast", listen: "::" })],
  ])("asks about the same daemon as the program (%s), and compares nothing", (_, host) => {
    const options = { inventory: null, clusterToken: null };
    const whole = factsRequest(renderPrepare(host, options), renderActivate(host, options), null);
    const nothing = { files: [], imports: [], service: null, release: null, python: undefined };
    // Without the wanted variables, the agent looks for programs with those of the installed release.
    const { needs, ...request } = requestOf(host);
    expect(request).toEqual({ ...whole, ...nothing, daemonVariables: undefined });
    // Status does not know where the loop should run, so the agent looks whether it does.
    expect(needs).toEqual({ ...whole.python?.needs, loop: WORK_NEEDS.loop });
  });
});
