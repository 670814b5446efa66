/** Alertmanager's configuration: receivers, grouping and inhibition. Pure. */

import { toYaml } from "../../../hosts/yamlText";

export const SLACK_WEBHOOK = "/etc/ringrift/slack-webhook";
export const DISCORD_WEBHOOK = "/etc/ringrift/discord-webhook";
export const WATCHDOG_URL = "/etc/ringrift/watchdog-url";
/** Secret file for integrations of `p2p:monitoring.receiver`. */
export const RECEIVER_SECRET = "/etc/ringrift/receiver-secret";

export interface AlertmanagerOptions {
  readonly slack: boolean;
  readonly discord: boolean;
  /** True if a dead man's switch gets the watchdog alert. */
  readonly watchdog: boolean;
  /** Further integrations in Alertmanager's own words, such as `pagerduty_configs`. */
  readonly receiver: Readonly<Record<string, unknown>>;
  /** Path of the messages' templates. */
  readonly templates: string;
  /** True if there are two monitors, so that the other one reports the failure of this one. */
  readonly paired: boolean;
}

const TITLE = '{{ template "p2p.title" . }}';
const TEXT = '{{ template "p2p.text" . }}';
const MARKDOWN = '{{ template "p2p.markdown" . }}';
/** Slack reads markup only in the listed fields, and Alertmanager takes an empty list for all of them. */
const PLAIN_TEXT = { text: TEXT, mrkdwn_in: ["pretext"] };
/** Alerts about the monitors themselves; they are never inhibited. */
const OWN = ["Watchdog", "StandBy", "PrometheusSilent"];

/** An inhibition also drops an alert's ending. payload/exporter/alert_endings.py sends it again, with this label. */
const NOT_A_LATE_ENDING = 'ending!="late"';

const INHIBITIONS = [
  {
    source_matchers: ['alertname="ProviderDown"'],
    target_matchers: ['scope="node"'],
    equal: ["provider"],
  },
  {
    source_matchers: ['alertname="DaemonCrashLoop"'],
    target_matchers: ['alertname=~"Daemon(Hung|MissingModule|NotRunning)"'],
    equal: ["node"],
  },
  {
    source_matchers: ['alertname="DaemonMissingModule"'],
    target_matchers: ['alertname="DaemonNotRunning"'],
    equal: ["node"],
  },
  // These say why the GPU is idle.
  {
    source_matchers: ['alertname=~"NodeGetsNoWork|JobsStalled|GpuUnavailable|DaemonSeesNoGpu"'],
    target_matchers: ['alertname="GpuIdle"'],
    equal: ["node"],
  },
  // Copies and results wait for a leader.
  {
    source_matchers: ['alertname=~"NoLeader|QuorumLost"'],
    target_matchers: ['alertname=~"CopyFails|ResultNotDelivered|QueueUnreadable"'],
  },
  // Without enough voters there is no leader, and every host is cut off from them.
  {
    source_matchers: ['alertname="QuorumLost"'],
    target_matchers: ['alertname=~"NoLeader|CutOff|OneFailureFromCutOff"'],
  },
  {
    source_matchers: ['alertname="QuorumMarginZero"'],
    target_matchers: ['alertname="OneFailureFromCutOff"'],
  },
  // Inhibited if the other monitor works and sends the messages; only this one can report that the other has recovered.
  {
    source_matchers: ['alertname="StandBy"'],
    target_matchers: [`alertname!~"${[...OWN, "OtherMonitorDown"].join("|")}"`],
  },
  // Inhibited if this monitor's Prometheus is silent, because its last alerts would be reported as resolved.
  {
    source_matchers: ['alertname="PrometheusSilent"'],
    target_matchers: [`alertname!~"${OWN.join("|")}"`],
  },
];

export function renderAlertmanager(options: AlertmanagerOptions): string {
  const { watchdog, templates, paired } = options;
  const silent = ["StandBy", ...(paired ? ["PrometheusSilent"] : [])];
  return toYaml({
    templates: [templates],
    route: {
      receiver: "people",
      // One message for all hosts of a provider.
      group_by: ["alertname", "provider"],
      group_wait: "30s",
      group_interval: "1m",
      repeat_interval: "4h",
      routes: [
        {
          matchers: ['alertname="Watchdog"'],
          receiver: watchdog ? "watchdog" : "nobody",
          group_wait: "0s",
          group_interval: "30s",
          repeat_interval: "30s",
        },
        { matchers: [`alertname=~"${silent.join("|")}"`], receiver: "nobody" },
        // Not urgent: once a day is enough.
        { matchers: ['severity="info"'], group_wait: "5m", repeat_interval: "24h" },
      ],
    },
    inhibit_rules: INHIBITIONS.map((rule) => ({
      ...rule,
      target_matchers: [...rule.target_matchers, NOT_A_LATE_ENDING],
    })),
    receivers: [
      { name: "people", ...people(options) },
      { name: "nobody" },
      ...(watchdog
        ? [
            {
              name: "watchdog",
              webhook_configs: [{ url_file: WATCHDOG_URL, send_resolved: false }],
            },
          ]
        : []),
    ],
  });
}

function people({ slack, discord, receiver }: AlertmanagerOptions): Record<string, unknown> {
  const own = {
    ...(slack
      ? {
          slack_configs: [
            { api_url_file: SLACK_WEBHOOK, send_resolved: true, title: TITLE, ...PLAIN_TEXT },
          ],
        }
      : {}),
    ...(discord
      ? {
          discord_configs: [{ webhook_url_file: DISCORD_WEBHOOK, title: TITLE, message: MARKDOWN }],
        }
      : {}),
  };
  const both = Object.entries(receiver).map(([kind, configs]) => {
    const mine = (own as Record<string, unknown>)[kind];
    return [kind, Array.isArray(mine) && Array.isArray(configs) ? [...mine, ...configs] : configs];
  });
  return { ...own, ...(Object.fromEntries(both) as Record<string, unknown>) };
}
