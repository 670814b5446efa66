import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { headline, type PreviewResult, renderPreview } from "../../cli/ci/markdown";
import { type ChangePlan } from "../../components/fleet/common/planTypes";
import { type RunRecap } from "../../components/fleet/report/commits";
import { run } from "../../lab/fleet/run";
import { GitHubServer } from "./githubServer";
import { root } from "./run";

const IDLE: ChangePlan = { hosts: ["a", "b", "c"], leaving: [], entries: [], coveredNotes: [] };
const GREEN: RunRecap = {
  plan: IDLE,
  light: "green",
  reasons: [],
  voters: { declared: 3, effective: 3, quorum: 2, margin: 1 },
  groups: [{ kind: "healthy", detail: "", hosts: ["a", "b", "c"] }],
  providers: [],
  notes: [],
  debts: [],
  paid: [],
  retry: null,
};
const DRIFT: RunRecap = {
  ...GREEN,
  plan: {
    ...IDLE,
    entries: [{ section: "values", hosts: ["b"], name: "--port", text: "8770 → 8780" }],
  },
  groups: [{ kind: "planned", detail: "service: active → failed", hosts: ["b"] }],
};
const DEAD: RunRecap = {
  ...GREEN,
  light: "red",
  reasons: ["3 of 6 workers unreachable, 2 allowed"],
  groups: [{ kind: "unreachable", detail: "no answer within 10 s", hosts: ["x", "y", "z"] }],
  retry: "x,y,z",
};
const UNCHANGED = "Resources:\n    12 unchanged\n";
const CHANGED = "Resources:\n    ~ 1 to update\n    + 2 to create\n    3 changes. 9 unchanged\n";
/** An engine event, and the text expected for it in the comment. */
const EVENT = JSON.stringify({
  resourcePreEvent: {
    metadata: {
      op: "delete",
      type: "cloudflare:index/dnsRecord:DnsRecord",
      urn: "urn:pulumi:prod::p2p::cloudflare:index/dnsRecord:DnsRecord::gpu-7",
    },
  },
});
const DELETED = "DnsRecord gpu-7: deleted";
const POLICIES = `Policies:
    ❌ p2p-fleet@v0.1.0 (local: policy)
        - [mandatory]  host-key-pinned  (command:remote:Command: b-prepare)
          b: no host key is pinned

`;

const result = (change: Partial<PreviewResult>): PreviewResult => ({
  stack: "prod",
  code: 0,
  recap: GREEN,
  output: UNCHANGED,
  ...change,
});

describe("the text for a pull request", () => {
  it.each([
    ["no changes", {}],
    ["other resources to change", { output: CHANGED }],
    ["1 host to change", { recap: DRIFT, output: CHANGED }],
    ["red, no changes", { recap: DEAD, code: 1 }],
    ["preview failed, 1 host to change", { recap: DRIFT, code: 1, output: POLICIES + CHANGED }],
    ["preview failed", { recap: null, code: 1, output: "error: p2p:inventory: cannot read" }],
  ])("says %s", (expected, change) => {
    expect(headline(result(change))).toBe(expected);
    expect(renderPreview("preview", result(change)).split("\n").slice(0, 2)).toEqual([
      "<!-- fleet:preview:prod -->",
      `### Fleet \`prod\`: ${expected}`,
    ]);
  });

  it("lists unreachable hosts and policy violations above the output", () => {
    const text = renderPreview("preview", result({ recap: DEAD, output: POLICIES, code: 1 }));
    const [above = ""] = text.split("<details>");
    expect(above).toContain("unreachable x, y, z: no answer within 10 s");
    expect(above).toContain("b: no host key is pinned");
  });

  it("lists old and new values above the output", () => {
    const text = renderPreview("preview", result({ recap: DRIFT, output: CHANGED }));
    const [above = ""] = text.split("<details>");
    expect(above).toContain("Changed values:\n  b: --port: 8770 → 8780\n");
  });

  it("shows the error where there is no recap", () => {
    const text = renderPreview("preview", result({ recap: null, code: 1, output: "error: why" }));
    expect(text).toContain("<details open>");
    expect(text).toContain("```text\nerror: why\n```");
  });

  it("stays below GitHub's limit, keeps the end, and escapes the output", () => {
    const output = `${"long line of output\n".repeat(9000)}\`\`\`\n<b>last</b>`;
    const text = renderPreview("preview", result({ output }));
    expect(text.length).toBeLessThan(65_536);
    expect(text).toContain("````text\n(the beginning is in the job's log)");
    expect(text).toContain("```\n<b>last</b>\n````\n</details>");
  });
});

describe("fleet ci", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-ci-"));
  const event = join(folder, "event.json");
  let github: GitHubServer;
  let api: string;
  beforeEach(async () => {
    github = new GitHubServer();
    api = await github.listen();
    writeFileSync(event, JSON.stringify({ pull_request: { number: 1 } }));
  });
  afterEach(() => github.close());
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Runs the command with a fake Pulumi that prints this output, writes this recap and exits with this code. */
  const ci = (
    args: string[],
    { recap, output, code, events = "" }: PreviewResult & { events?: string },
    job: NodeJS.ProcessEnv | null = {},
  ) => {
    const pulumi = join(folder, "pulumi");
    writeFileSync(join(folder, "recap"), JSON.stringify(recap));
    writeFileSync(join(folder, "printed"), output);
    writeFileSync(join(folder, "events"), events);
    const leave = recap === null ? "" : `cat ${folder}/recap > "$P2P_PREVIEW_RECAP"\n`;
    const script = `#!/bin/sh\necho "$@" > ${folder}/args\ncat ${folder}/printed\n${leave}until [ "$1" = --event-log ]; do shift; done\ncat ${folder}/events > "$2"\nexit ${code}\n`;
    writeFileSync(pulumi, script, { mode: 0o755 });
    const env = {
      GITHUB_REPOSITORY: "team/fleet",
      GITHUB_TOKEN: "token-of-the-test",
      GITHUB_API_URL: api,
      GITHUB_EVENT_PATH: event,
      GITHUB_STEP_SUMMARY: join(folder, "summary.md"),
    };
    return run([process.execPath, join(root, "bin", "fleet.js"), "ci", ...args], {
      env: { PATH: process.env["PATH"], FLEET_PULUMI: pulumi, ...(job && { ...env, ...job }) },
    });
  };

  it("updates its one comment, on any page, and exits with the preview's code", async () => {
    const request = github.add({ pull_request: {} });
    const first = await ci(["preview", "-s", "prod"], result({}));
    expect(first).toMatchObject({ code: 0, stdout: UNCHANGED });
    expect(first.stderr).toContain("comment made in pull request 1");
    // 120 comments that quote the marker come before our own, so the next search has to page through them.
    const [own] = request.comments.splice(0);
    for (let index = 0; index < 120; index += 1)
      github.addComment(request, `> <!-- fleet:preview:prod -->\n${index}`);
    request.comments.push(own as (typeof request.comments)[number]);
    const red = { ...result({ recap: DEAD, code: 1 }), events: `${EVENT}\n{"cut off` };
    const second = await ci(["preview", "-s", "prod", "--", "--policy-pack", "p"], red);
    expect(second.code).toBe(1);
    expect(github.writes).toEqual(["POST issues/1/comments", `PATCH issues/comments/${own?.id}`]);
    expect(request.comments.at(-1)?.body).toContain(`Cannot be undone:\n  ${DELETED}\n`);
    expect(readFileSync(join(folder, "args"), "utf8")).toMatch(
      /^preview --suppress-outputs --non-interactive --color never --stack prod --event-log \S+ --policy-pack p\n$/,
    );
    expect(readFileSync(join(folder, "summary.md"), "utf8")).toContain(
      "red, other resources to change",
    );
  });

  it("after the merge, lists the differences from the reviewed preview", async () => {
    const request = github.add({ pull_request: {} });
    const reviewed = result({ recap: DRIFT, output: CHANGED });
    expect(await ci(["preview", "-s", "prod"], reviewed)).toMatchObject({ code: 0 });
    const summary = join(folder, "summary.md");
    const push = async (now: PreviewResult, commit = "a1b2") => {
      rmSync(summary);
      const env = { GITHUB_EVENT_NAME: "push", GITHUB_SHA: commit, GITHUB_EVENT_PATH: "" };
      const { code } = await ci(["preview", "-s", "prod"], now, env);
      return { code, text: readFileSync(summary, "utf8") };
    };
    expect((await push(reviewed)).text).toContain("**This commit has no pull request.**");
    github.commits.set("a1b2", [request]);
    expect((await push(reviewed)).text).toContain(
      "**No difference from the review in pull request 1.**",
    );
    const red = await push(result({ recap: DEAD, code: 1 }));
    expect(red.code).toBe(1);
    expect(red.text).toContain(`**Differs from the review in pull request 1:**

\`\`\`text
no longer planned: b: --port: 8770 → 8780
b: nothing to do (reviewed: planned, service: active → failed)
x, y, z: unreachable, no answer within 10 s (reviewed: nothing to do)
\`\`\``);
    request.comments.splice(0);
    expect((await push(reviewed)).text).toContain("**Cannot be compared with pull request 1.**");
    expect(github.writes).toEqual(["POST issues/1/comments"]);
  });

  it("fails when the comment cannot be written, as in a fork", async () => {
    github.add({ pull_request: {} });
    github.mayWrite = false;
    const { code, stderr } = await ci(["preview", "-s", "prod"], result({}));
    expect(code).toBe(1);
    expect(stderr).toContain("403 Resource not accessible by integration; the job needs");
  });

  it("opens one issue for drift, updates it, and closes it", async () => {
    github.add({ body: "<!-- fleet:drift:prod --> in a pull request", pull_request: {} });
    const drift = result({ recap: DRIFT, code: 7, output: CHANGED });
    expect((await ci(["drift", "-s", "prod"], drift)).code).toBe(0);
    expect((await ci(["drift", "-s", "prod"], result({ recap: DEAD }))).code).toBe(0);
    expect(github.issues).toHaveLength(2);
    expect(github.issues[1]).toMatchObject({
      title: "Fleet prod: red, no changes",
      state: "open",
      comments: [],
    });
    expect((await ci(["drift", "-s", "prod"], result({}))).stderr).toContain("issue 2 closed");
    expect(github.issues[1]).toMatchObject({
      state: "closed",
      comments: [{ body: "In order again." }],
    });
    const writes = github.writes.length;
    expect((await ci(["drift", "-s", "prod"], result({}))).stderr).toContain("no issue is open");
    expect(github.writes).toHaveLength(writes);
  });

  it("writes the checks that need no secret to the job summary of a fork", async () => {
    const project = join(folder, "team");
    const fleet = [process.execPath, join(root, "bin", "fleet.js")];
    expect(await run([...fleet, "init", project, "--yes"])).toMatchObject({ code: 0 });
    const check = async () => {
      const summary = join(project, "summary.md");
      rmSync(summary, { force: true });
      const env = { PATH: process.env["PATH"], GITHUB_STEP_SUMMARY: summary };
      const { code } = await run([...fleet, "ci", "check", "-s", "prod"], { cwd: project, env });
      return { code, text: readFileSync(summary, "utf8") };
    };
    const good = await check();
    expect(good.code).toBe(0);
    expect(good.text).toMatch(/^1 host: 1 deploy, .* No host was probed/m);
    expect(good.text).toMatch(/<details>[^]*^node-1 +unknown +deploy/m);
    const inventory = "hosts:\n  a: { ssh_host: 192.0.2.9, stauts: retired }\n";
    writeFileSync(join(project, "distributed_hosts.yaml"), inventory);
    const bad = await check();
    expect(bad.code).toBe(1);
    expect(bad.text).toContain('Did you mean "status"?');
    expect(bad.text).not.toContain("<details>");
  });

  it("writes the Markdown to a file on other CI systems, and exits with Pulumi's code", async () => {
    const file = join(folder, "report.md");
    const drift = result({ recap: DRIFT, code: 7, output: CHANGED });
    const { code } = await ci(["drift", "-s", "prod", "-o", file], drift, null);
    expect(code).toBe(7);
    expect(readFileSync(file, "utf8")).toContain("1 host to change");
    expect(github.writes).toEqual([]);
  });
});
