/** Renders the result of a preview, also of a failed one, as Markdown for a comment or an issue. */

import { type ChangePlan } from "../../components/fleet/common/planTypes";
import { asMarkdown, renderNext } from "../../components/fleet/next/render";
import { withoutDigests } from "../../components/fleet/plan/hideSecrets";
import { planSteps } from "../../components/fleet/plan/next";
import { besidePlan, noticeLines, outlookLines } from "../../components/fleet/plan/outlook";
import { changeLines, planLines, summarizePlan } from "../../components/fleet/plan/text";
import { type RunRecap } from "../../components/fleet/report/commits";
import { withoutStanding } from "../../components/fleet/report/standing";
import { recapLines } from "../../components/fleet/report/text";
import { fenced, harmlessLines, inline } from "../../components/shared/markdownText";
import { hiddenReview } from "./review";

export interface PreviewResult {
  readonly stack: string;
  /** Pulumi's exit code. With --expect-no-changes, 7 means that there are changes. */
  readonly code: number;
  /** Null if the program did not finish. */
  readonly recap: RunRecap | null;
  /** The output, or the end of it. */
  readonly output: string;
}

/** Says how a preview after the merge differs from the reviewed one. */
export interface Since {
  /** The summary is one sentence. */
  readonly summary: string;
  readonly differences: readonly string[];
}

/** GitHub's limit for a comment is 65,536 characters, and it counts some twice. */
const MAX_COMMENT_LENGTH = 60_000;
/** A code block of this many columns needs no scrolling in a comment. */
const WIDTH = 96;
const IN_PREVIEW = "npx fleet preview shows the rest";

/** Returns the indented lines of a section of Pulumi's summary, such as `Policies` or `Resources`. */
const block = (output: string, title: string): string[] => {
  const found = new RegExp(`^${title}:\\n((?:[ \\t]+\\S.*(?:\\n|$)|\\n(?=[ \\t]))+)`, "m").exec(
    output,
  );
  return (found?.[1] ?? "").split("\n").filter((line) => line.trim() !== "");
};

/** Returns whether anything except the stack itself would be created, changed or deleted. */
function hasChanges({ code, output }: PreviewResult): boolean {
  const counts = block(output, "Resources").filter((line) => /^\s*[-+~=]+\s*\d+ /.test(line));
  return code === 7 || counts.length > 0;
}

export function headline(result: PreviewResult): string {
  const { code, recap } = result;
  if (recap === null) return code === 0 ? "nothing to report" : "preview failed";
  const failed = code !== 0 && code !== 7;
  const change =
    (recap.plan && summarizePlan(recap.plan)) ??
    (hasChanges(result) ? "other resources to change" : "no changes");
  const said = recap.plan?.errors?.length ? `errors in the inventory, ${change}` : change;
  if (recap.light === "red") return `red, ${said}`;
  return failed ? `preview failed, ${said}` : said;
}

/** Returns the hidden line by which a later job finds the comment again. */
export function marker(kind: "check" | "preview" | "drift", stack: string): string {
  return `<!-- fleet:${kind}:${stack.replace(/[^\w./-]/g, "_")} -->`;
}

/** Renders the whole text within GitHub's limit. The beginning of the output is cut if necessary. */
export function renderPreview(
  kind: "preview" | "drift",
  result: PreviewResult,
  since?: Since,
): string {
  const { stack, recap } = result;
  const output = withoutDigests(result.output);
  const policies = block(output, "Policies");
  const start = [
    marker(kind, stack),
    `### Fleet \`${stack}\`: ${headline(result)}`,
    ...(recap === null || kind !== "preview" ? [] : [hiddenReview(recap)]),
    "",
    ...(since === undefined ? [] : renderSince(since)),
    ...(recap === null ? [] : [...fenced(shortened(openLines(recap).join("\n"), IN_PREVIEW)), ""]),
    ...(recap === null ? [] : nextLines(kind, recap, stack)),
    ...(policies.length === 0 ? [] : ["**Policies**", "", ...fenced(policies.join("\n")), ""]),
    ...(recap === null ? [] : foldedRecap(recap)),
  ].join("\n");
  // At the end of a line: half a code span would be markup again.
  if (start.length > MAX_COMMENT_LENGTH)
    return `${start.slice(0, start.lastIndexOf("\n", MAX_COMMENT_LENGTH))}\n\n(cut: the job's log has all of it)\n`;
  const head = start + foldedDetails(recap?.plan, MAX_COMMENT_LENGTH - start.length - 500);
  const room = MAX_COMMENT_LENGTH - head.length - 200;
  // Before the cut: making text harmless makes it longer.
  const text = harmlessLines(output).trim();
  if (text === "" || room < 1000) return head;
  const end =
    text.length <= room ? text : `(the beginning is in the job's log)\n${text.slice(-room)}`;
  return [
    head,
    `<details${recap === null ? " open" : ""}><summary>Output of the preview</summary>`,
    "",
    ...fenced(end),
    "</details>",
    "",
  ].join("\n");
}

/** Returns the plan and what needs attention. If hosts leave, the notices say what that costs. */
function openLines(recap: RunRecap): string[] {
  const { plan, standing = [] } = recap;
  const shown = plan && { ...plan, warnings: plan.warnings?.map(withoutDigests) };
  return [
    ...(shown ? planLines(shown, WIDTH, false, standing.length) : []),
    ...outlookLines(recap, WIDTH).map(withoutDigests),
    ...(plan?.leaving.length ? noticeLines(withoutStanding(recap), WIDTH) : []),
  ].map((line) => line.replace(/\(--details shows all\)/, "(in the folded parts below)"));
}

function nextLines(kind: "preview" | "drift", recap: RunRecap, stack: string): string[] {
  const advice =
    kind === "drift"
      ? "Bring the hosts back to what the inventory says"
      : 'After the merge, approve the job named "up" in the workflow, or apply the plan yourself';
  const lines = renderNext(planSteps(recap, { by: "fleet", stack }, advice), asMarkdown);
  return lines.length === 0 ? [] : [...lines.map(withoutDigests), ""];
}

function foldedRecap(recap: RunRecap): string[] {
  const lines = recapLines({ ...besidePlan(recap), standing: [] }, WIDTH);
  const text = shortened(withoutDigests(lines.join("\n")), IN_PREVIEW);
  return ["<details><summary>Recap and notes</summary>", "", ...fenced(text), "</details>", ""];
}

/** Returns the block with every file, variable and rule, unless the open plan has them all. */
function foldedDetails(plan: ChangePlan | undefined, room: number): string {
  if (!plan || room < 1000) return "";
  const whole = changeLines(plan, WIDTH, true).join("\n");
  if (whole === changeLines(plan, WIDTH, false).join("\n")) return "";
  const text = shortened(harmlessLines(whole), `${IN_PREVIEW}, with --details`, room);
  return [
    "",
    "<details><summary>The plan in detail</summary>",
    "",
    ...fenced(text),
    "</details>",
    "",
  ].join("\n");
}

function renderSince({ summary, differences }: Since): string[] {
  const shown =
    differences.length === 0
      ? []
      : [
          ...fenced(
            shortened(
              differences.join("\n"),
              "more differs; read the whole plan",
              MAX_COMMENT_LENGTH / 6,
            ),
          ),
          "",
        ];
  return [`**${inline(summary)}**`, "", ...shown];
}

/** Renders the results of `fleet diff`, `fleet check` and `fleet plan`, which need no secrets, for pull requests of forks. */
export function renderCheck(
  stack: string,
  findings: string,
  plan: string,
  difference = "",
): string {
  const lines = findings.trimEnd().split("\n");
  const summary = lines.pop() ?? "";
  const found = lines.join("\n").trimEnd();
  return [
    marker("check", stack),
    `### Fleet \`${stack}\`, checked without its secrets`,
    "",
    ...(difference === "" ? [] : [...fenced(shortened(difference)), ""]),
    `${inline(summary)}. No host was probed, so drift is not included.`,
    "",
    ...(found === "" ? [] : [...fenced(shortened(found)), ""]),
    ...(plan === ""
      ? []
      : [
          "<details><summary>What will be done with every host</summary>",
          "",
          ...fenced(shortened(plan)),
          "</details>",
          "",
        ]),
  ].join("\n");
}

/** Cuts a long output at its end, because what matters most is at the beginning. */
function shortened(
  output: string,
  rest = "the rest is in the job's log",
  room = MAX_COMMENT_LENGTH / 2 - 1000,
): string {
  const text = output.trimEnd();
  return text.length <= room ? text : `${text.slice(0, room)}\n(${rest})`;
}
