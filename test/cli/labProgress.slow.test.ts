import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { itUnless } from "../skip";

const PROGRAM = `
require("./bin/runtime/transpile.js");
const shown = require("./cli/lab/progress.ts").progress();
const end = (word) => { shown.stop(); console.log(word); process.exit(); };
process.on("SIGINT", () => end("INTERRUPTED"));
shown.step("READY");
setTimeout(end, 30000, "FINISHED");`;

const it = itUnless(process.platform !== "linux" && "needs the command script of Linux");

it("Ctrl-C interrupts a command while its spinner runs", async () => {
  const child = spawn("script", ["-qec", 'stty cols 80; exec "$NODE" -e "$PROGRAM"', "/dev/null"], {
    cwd: join(__dirname, "../.."),
    env: { PATH: process.env["PATH"], TERM: "xterm", NODE: process.execPath, PROGRAM },
  });
  let screen = "";
  let isPressed = false;
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    screen += text;
    if (isPressed || !/READY.*[\u2800-\u28ff].*[\u2800-\u28ff]/s.test(screen)) return;
    isPressed = true;
    child.stdin.write("\u0003");
  });
  await once(child, "close");
  expect(screen).toContain("INTERRUPTED");
});
