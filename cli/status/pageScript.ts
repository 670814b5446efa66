/** The status page's script. The page can be read without it, but only a script can compare its time with the clock. */

import { createHash } from "node:crypto";

export const SCRIPT = `
function showAge() {
  const headline = document.querySelector("h1");
  if (Date.now() < Number(document.body.dataset.staleAt)) return;
  const minutes = Math.floor((Date.now() - Date.parse(document.querySelector("time").dateTime)) / 60000);
  const age = minutes < 120 ? minutes + " minutes" : Math.floor(minutes / 60) + " hours";
  headline.dataset.text ??= headline.textContent;
  document.title = headline.textContent = "This page is " + age + " old. " + headline.dataset.text;
  headline.classList.replace("well", "warn");
}
addEventListener("DOMContentLoaded", () => {
  showAge();
  setInterval(showAge, 30000);
});
// A command that the keyboard reaches is selected, so that it can be copied.
addEventListener("focusin", ({ target }) => {
  if (target.matches("pre")) getSelection().selectAllChildren(target);
});
`;

/** The page's policy allows only the script with this hash. */
export const SCRIPT_HASH = `sha256-${createHash("sha256").update(SCRIPT).digest("base64")}`;
