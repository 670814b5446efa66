/** Rules for commands, the fleet's and the team's own. */

import { type ResourceValidationPolicy } from "@pulumi/policy";
import { hasLogin } from "../hosts/logins";
import { SECRET_VALUE } from "../hosts/secrets";
import { connects, isCommand, type ResourceProperties, textsOf } from "./hostCommand";

/** `token=…`, `--password …` with a literal value instead of a variable. */
const ASSIGNED = /(password|passwd|secret|token|api[_-]?key)["']?\s*[=:]\s*["']?[^\s"'$<]{8,}/i;

/** `https://user:password@host`, but not `https://user:$TOKEN@host`. */
const hasLiteralLogin = (text: string): boolean =>
  text.split(/\s+/).some((word) => hasLogin(word) && !/:\/\/[^@]*\$/.test(word));

export const noSecretInText: ResourceValidationPolicy = {
  name: "no-secret-in-command",
  description: "The text of a command is shown in previews, in process lists and in the state.",
  enforcementLevel: "mandatory",
  validateResource: (args, report) => {
    if (!isCommand(args)) return;
    const { props, name } = args;
    if (
      textsOf(props).some(
        (text) => SECRET_VALUE.test(text) || ASSIGNED.test(text) || hasLiteralLogin(text),
      )
    )
      report(
        `${name}: the command's text holds what looks like a secret; give it as a secret on stdin, and change it`,
      );
  },
};

export const hostKeyPinned: ResourceValidationPolicy = {
  name: "host-key-pinned",
  description:
    "SSH host keys are pinned. Otherwise another machine at a host's address could receive its secrets.",
  enforcementLevel: "mandatory",
  validateResource: (args, report) => {
    if (!connects(args)) return;
    const { props, name } = args;
    const connection = (props["connection"] ?? {}) as ResourceProperties;
    const proxy = connection["proxy"] as ResourceProperties | undefined;
    const open = [connection, ...(proxy ? [proxy] : [])].filter((hop) => !hop["hostKey"]);
    for (const hop of open)
      report(
        `${name}: the SSH key of ${String(hop["host"])} is not pinned; fleet trust records it, or set hostKey`,
      );
  },
};

/** Commands that run downloaded code without a fixed version. */
const UNPINNED = [
  /\b(curl|wget)\b[^\n;&]*\|\s*(sudo\s+)?(ba|z|da)?sh\b/,
  /\b(ba|z|da)?sh\s+(-c\s+)?["']?[<$]\(\s*(curl|wget)\b/,
  /\b(curl|wget)\b[^\n;&|]*\/latest\//,
];

export const downloadPinned: ResourceValidationPolicy = {
  name: "download-pinned",
  description: "What is downloaded has a version and a checksum.",
  enforcementLevel: "mandatory",
  validateResource: (args, report) => {
    if (!isCommand(args)) return;
    const { props, name } = args;
    if (textsOf(props).some((text) => UNPINNED.some((pattern) => pattern.test(text))))
      report(
        `${name}: it runs or installs a download without a fixed version; download a named version, and compare its sha256`,
      );
  },
};
