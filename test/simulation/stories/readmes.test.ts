/** Each protocol's README opens with a diagram and a short story, which a test in this folder plays. */

import { filesIn, read } from "../../docs/pages";

const READMES = [
  "components/fleet/rollout/README.md",
  "components/fleet/deploys/README.md",
  "components/features/busy/README.md",
  "payload/agent/release/README.md",
  "components/features/repair/README.md",
  "components/fleet/leader/README.md",
  "components/features/copies/README.md",
  "components/features/tailnet/ownership/README.md",
];
const MOST_LINES = 15;

const tests = filesIn("test/simulation/stories", ".test.ts").map(read).join("\n");
const titles = [...tests.matchAll(/\bit\(\s*"(.+?)",/g)].map(([, title]) => title);

describe.each(READMES)("%s", (page) => {
  const [opening = "", story = ""] = read(page).split(/^## /m);
  const [name, ...lines] = story.split("\n").filter((line) => line.trim() !== "");

  it("has a diagram before its first section", () => {
    expect(opening).toContain("\n```mermaid\n");
  });

  it("begins with a short story that a test plays", () => {
    expect(titles).toContain(name);
    expect(lines.length).toBeGreaterThan(0);
    expect(lines.length).toBeLessThanOrEqual(MOST_LINES);
  });
});
