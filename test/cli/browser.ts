/** Opens a page in Chromium. */

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** test/test.sh installs it where it can. */
export const CHROMIUM = ["/usr/bin/chromium", "/usr/bin/chromium-browser"].find((path) =>
  existsSync(path),
);

/** The browser asks no server for updates or anything else. */
const FLAGS = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--virtual-time-budget=5000",
  "--disable-background-networking",
  "--host-resolver-rules=MAP * ~NOTFOUND",
];

const attribute = (text: string) => text.replaceAll("&", "&amp;").replaceAll('"', "&quot;");

/**
 * Shows the page in one frame of each width, as high as a small phone.
 * @param measure source of a function of a frame's window, whose result or promise is returned for each
 */
export function measurePage<T>(
  page: string,
  scheme: "light" | "dark",
  widths: readonly number[],
  measure: string,
): T[] {
  const folder = mkdtempSync(join(tmpdir(), "browser-"));
  try {
    const frames = widths.map(
      (width) =>
        `<iframe style="border:0" width="${width}" height="640" srcdoc="${attribute(page)}"></iframe>`,
    );
    const results = `await Promise.all(Array.from(window, (frame) => (${measure})(frame)))`;
    const script = `onload = async () => { document.title = encodeURIComponent(JSON.stringify(${results})); };`;
    const file = join(folder, "frames.html");
    writeFileSync(
      file,
      `<!doctype html><meta charset="utf-8"><title></title><script>${script}</script>${frames.join("")}`,
    );
    const preferred = `--blink-settings=preferredColorScheme=${scheme === "dark" ? 0 : 1}`;
    const dom = execFileSync(
      CHROMIUM ?? "chromium",
      [...FLAGS, `--user-data-dir=${folder}/profile`, preferred, "--dump-dom", `file://${file}`],
      { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"], maxBuffer: 64 << 20 },
    );
    return JSON.parse(decodeURIComponent(/<title>([^<]*)/.exec(dom)?.[1] ?? "")) as T[];
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
