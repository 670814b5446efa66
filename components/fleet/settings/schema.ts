/**
 * Defines every setting `p2p:<key>` except secrets (see secrets.ts). The program reads its configuration with this
 * schema. `npm run docs` generates the `config:` section of Pulumi.yaml and the tables in docs/ from it. Those of
 * features are in features/.
 */

import * as z from "zod";
import { splitLogins } from "../../../hosts/logins";
import { FLEET_ID } from "../../../hosts/plan/fleetId";
import { type PackageIndex } from "../../host/spec";
import { MAX_PROBE_MS } from "../../ssh/limits";
import { daemonPaths } from "./daemonPaths";
import { FEATURE_SETTINGS } from "./features";
import { firewall } from "./firewall";
import {
  choice,
  count,
  flag,
  isEmpty,
  mapping,
  onOff,
  optional,
  optionalFlag,
  patterns,
  text,
} from "./kinds";
import { DEFAULT_POLICY, policy } from "./policy";
import { rollout } from "./rollout";

const url = (expected: string, protocols = /./) =>
  z
    .string(expected)
    .refine((value) => URL.canParse(splitLogins(value).text) && protocols.test(value), expected);
const HTTP = /^https?:/;

const INDEX = "the URL of a package index, or an absolute path on the hosts";
const packageIndex = z
  .union(
    [
      text(/^\//, INDEX).transform((path): PackageIndex => ({ kind: "wheelhouse", path })),
      url(INDEX, HTTP).transform((address): PackageIndex => ({ kind: "index", url: address })),
    ],
    INDEX,
  )
  .optional()
  .transform((index): PackageIndex => index ?? { kind: "default" });

const source = z
  .preprocess(
    (value) => (isEmpty(value) ? null : value),
    mapping({
      repository: text(/^[^-]/, "the address of a repository"),
      commit: text(/^[0-9a-f]{40}$/, "a full commit id (40 hexadecimal digits)"),
    }).nullable(),
  )
  .prefault({});

export const SETTINGS = z.object({
  inventory: z
    .string()
    .default("distributed_hosts.yaml")
    .meta({ description: "Path of the inventory, relative to the folder of Pulumi.yaml." }),
  fleetId: text(FLEET_ID, "up to 20 lower-case letters, digits and hyphens, such as staging")
    .optional()
    .meta({
      description:
        "Keeps this fleet apart from others in the same tailnet or zone: [docs/operate/pull-requests.md](docs/operate/pull-requests.md#a-staging-fleet).",
      unset: "none",
    }),
  controller: z.string().optional().meta({
    description:
      "The host on which the program runs; only that one may have `ssh_host: localhost`.",
  }),
  probe: onOff(true).meta({
    description: "Probe every host first. With `off`, a run neither inspects nor changes any host.",
  }),
  probeParallel: count(64, 1024).meta({
    description: "Maximum number of concurrent probes and scripts.",
  }),
  probeSeconds: count(MAX_PROBE_MS / 1000, 3600).meta({
    description:
      "Time limit for probing a slow host. A host that does not respond at all times out after 10 s.",
  }),
  limit: patterns.meta({
    description:
      "Host patterns (`vast-*,h1`); every other host is left unchanged. `P2P_LIMIT` sets it for one run.",
    unset: "every host",
  }),
  maxParallel: count(8, 512).meta({
    description: "Workers that are restarted at the same time.",
  }),
  voterRestarts: choice("groups", "serial").meta({
    description:
      "`groups`: voters restart together while a majority plus one answers, and every node keeps a relay. `serial`: one at a time.",
  }),
  busyWorkers: choice("drain", "defer").meta({
    description:
      "`drain`: a worker that trains or evaluates claims nothing new, and switches by itself after its job. An evaluation that a restart ends goes back to the queue. `defer`: a worker that trains waits for a later run.",
  }),
  commandRunner: choice("program", "plugin").meta({
    description:
      "Who runs a host's commands: this program over its own SSH connections, or the `command` plugin. With the plugin, a run cannot wait for training to end, and one lost SSH session fails the whole run.",
  }),
  showInputs: flag(false).meta({
    description:
      "Show the changes of the commands' `stdin` in `pulumi preview --diff`. They are hidden by default, because the plan says what changes.",
  }),
  allowQuorumLoss: flag(false).meta({
    description:
      "Restart voters even if that breaks the quorum. `P2P_ALLOW_QUORUM_LOSS` sets it for one run.",
  }),
  policy: policy.meta({
    description: "How many hosts may be unreachable or failed before the run fails.",
    unset: `\`{ maxUnreachable: ${DEFAULT_POLICY.maxUnreachable}, maxFailed: ${DEFAULT_POLICY.maxFailed} }\``,
  }),
  healthSeconds: count(120, 800).meta({
    description:
      "A release that is not healthy after this many seconds is rolled back to the previous one.",
  }),
  stopSeconds: count(20, 60).meta({
    description:
      "Time between SIGTERM and SIGKILL when the daemon is stopped. A change restarts the daemons.",
  }),
  rollout: rollout.meta({
    description:
      "How a new release is checked, and what happens to running training ([docs/operate/releases.md](docs/operate/releases.md)).",
    unset: "`{ soakSeconds: 60, drainSeconds: 0, endJobs: false }`",
  }),
  voterReturnSeconds: count(120, 3600).meta({
    description:
      "Once a voter has restarted, the other voters must see it as alive within this time, or the rollout stops.",
  }),
  takeover: flag(false).meta({
    description:
      "Lets a run disable the units, cron lines and scripts that start an old daemon; uninstalling restores them. A run may also start a machine's own tailscaled if it was stopped with `tailscale down`.",
  }),
  state: choice("present", "absent").meta({
    description: "`absent` uninstalls our software from every host.",
  }),
  source: source.meta({
    description:
      "`{repository, commit}` that the hosts' checkouts are converged to; local changes are never overwritten.",
    unset: "unset",
  }),
  daemonPaths: daemonPaths.meta({
    description:
      "A commit that changes none of these paths restarts no daemon. A later entry with `!` leaves a path out. With `[]`, every commit restarts.",
  }),
  packageIndex: packageIndex.meta({
    description:
      "URL of a Python package index, or the absolute path of a wheelhouse on the hosts.",
    unset: "the hosts' own",
  }),
  aptMirror: optional(url("the base URL of a Debian mirror")).meta({
    description: "Base URL of a Debian or Ubuntu mirror for missing system packages.",
    unset: "the hosts' own",
  }),
  inventoryCopy: choice("without-ssh", "whole", "none").meta({
    description: "The daemon's copy of the inventory: `without-ssh`, `whole` or `none`.",
  }),
  requireAuth: optionalFlag().meta({
    description:
      "Make the daemons require `p2p:clusterToken`. Without forwarders, this waits until every deployed host can get it.",
    unset: "`true` once every node has a forwarder",
  }),
  firewall: firewall.meta({
    description:
      "Who may reach the daemons besides the fleet itself: `on`, `off` (no rules), or `{allow, hosts}` ([docs/security/overview.md](docs/security/overview.md)).",
  }),
  mirror: optional(
    url("the base URL of a mirror", HTTP).transform((base) => base.replace(/\/+$/, "")),
  ).meta({
    description:
      "Base URL of a mirror for tool downloads, with the same paths as the vendors' sites.",
    unset: "the vendors",
  }),
  ...FEATURE_SETTINGS,
});
