/** Lists the inventory's validation rules by their stable codes. Each has an example in test/hosts/rules. */

interface Rule {
  readonly severity: "error" | "warning" | "info";
  /** States what a valid inventory looks like. The text is printed in docs/reference/findings.md. */
  readonly rule: string;
}

const rules = {
  // These rules concern the whole file. After an error, no host can be planned.
  "file-too-large": { severity: "error", rule: "The file has at most 5 MB." },
  "file-too-complex": {
    severity: "error",
    rule: "The file nests at most 64 levels (32 in brackets), has at most 1,500,000 YAML tokens, 2,000 items in one flow collection, 1,000,000 values with aliases expanded, and peer lists of at most 2,000,000 entries and 60,000,000 characters.",
  },
  "yaml-syntax": {
    severity: "error",
    rule: "The file is one YAML document that the daemon can read. It uses PyYAML, which reads YAML 1.1 and is stricter than other readers about tabs, anchors, tags and dates.",
  },
  "duplicate-key": { severity: "error", rule: "No mapping has the same key twice." },
  "other-format": {
    severity: "error",
    rule: "The file is an inventory of this project, not an Ansible inventory or ssh_config.",
  },
  "not-a-mapping": { severity: "error", rule: "The top of the file is a mapping." },
  "no-hosts": { severity: "error", rule: "`hosts` is a mapping with at least one host." },
  "yaml-warning": { severity: "warning", rule: "The YAML parser has no warnings." },
  // A host that breaks one of these rules is refused, which means that it is not deployed.
  "host-name": {
    severity: "error",
    rule: "A host's name has 1 to 63 letters, digits, `.`, `_` or `-`, and starts and ends with a letter or digit.",
  },
  "host-not-a-mapping": { severity: "error", rule: "A host is a mapping of keys." },
  "invalid-value": {
    severity: "error",
    rule: "Every value has the type in docs/reference/inventory.md.",
  },
  "missing-key": {
    severity: "error",
    rule: "A host has `ssh_host`, unless `p2p_managed` is false.",
  },
  placeholder: { severity: "error", rule: "Placeholders of the template are filled in." },
  "ssh-user-conflict": {
    severity: "error",
    rule: "`user@` in `ssh_host` agrees with `ssh_user`.",
  },
  "status-unknown": { severity: "error", rule: "`status` is a known word." },
  "misspelt-action-key": {
    severity: "error",
    rule: "No key that decides what is done with the host (such as `status`) is misspelt.",
  },
  "duplicate-tailscale-ip": {
    severity: "error",
    rule: "No two active hosts have the same tailnet address.",
  },
  "duplicate-p2p-address": {
    severity: "error",
    rule: "No two active hosts have the same `p2p_url`, or the same `p2p_public_host` and port.",
  },
  "duplicate-instance-id": {
    severity: "error",
    rule: "No two active hosts have the same instance id of a provider.",
  },
  "duplicate-endpoint": {
    severity: "error",
    rule: "No two active hosts are reached at the same SSH host and port.",
  },
  "number-collision": {
    severity: "error",
    rule: "Node numbers are unique; `p2p_number` settles a collision of hashes.",
  },
  "relay-unusable": {
    severity: "error",
    rule: "A host in relay mode has a relay that can serve it.",
  },
  "jump-unknown": {
    severity: "error",
    rule: "`ssh_jump` names a host of the file, or `user@host[:port]`.",
  },
  "jump-chain": { severity: "error", rule: "A jump host needs no jump host of its own." },
  "jump-cycle": { severity: "error", rule: "Jump hosts do not lead back to the host itself." },
  "tunnel-name": {
    severity: "error",
    rule: "Where nodes have tunnels, a node's name gives a DNS name one level below the zone; `p2p_url` chooses another.",
  },
  "tunnel-collision": {
    severity: "error",
    rule: "No two deployed hosts have the same tunnel name, ignoring case, and none has the name that the voters share.",
  },
  // These rules warn about a host, but do not refuse it.
  "device-collision": {
    severity: "warning",
    rule: "No two deployed hosts' devices have the same name in the tailnet, where upper and lower case are the same, and `.` and `_` become `-`.",
  },
  "tunnel-elsewhere": {
    severity: "warning",
    rule: "Where nodes have tunnels, `p2p_url` is in the zone; a node with a URL elsewhere gets no tunnel.",
  },
  "dead-note": {
    severity: "warning",
    rule: "An active host's `note` does not say that the machine is gone.",
  },
  "value-ignored": {
    severity: "warning",
    rule: "Newer keys, such as `p2p_managed` and `p2p_env`, have values of the documented types. Any other value is ignored, because your inventory may have used these keys before p2p-fleet did. A run holds a new host with such a `p2p_managed`.",
  },
  "price-unreadable": {
    severity: "warning",
    rule: "`cost_per_hour` is a number, perhaps with a currency; otherwise the price counts as unknown.",
  },
  "p2p-enabled-missing": { severity: "warning", rule: "An active host says `p2p_enabled`." },
  "boolean-word": {
    severity: "warning",
    rule: "Booleans are `true` or `false` without quotes: YAML 1.1 and 1.2 read `yes`, `no`, `on`, `off` differently.",
  },
  "daemon-reading": {
    severity: "warning",
    rule: "Names and texts that the daemon would read as a number, a boolean or a date are in quotes.",
  },
  "misspelt-key": {
    severity: "warning",
    rule: "An unknown key must not look like a misspelling of one of ours, or be another tool's name for one.",
  },
  "misplaced-host": {
    severity: "warning",
    rule: "An entry with a host's address stands directly below `hosts`.",
  },
  "secret-in-file": {
    severity: "warning",
    rule: "The file has no secrets, because it is in a repository.",
  },
  "venv-activate": {
    severity: "warning",
    rule: "`venv_activate` is `source <venv>/bin/activate`, `:`, or absent.",
  },
  "mac-not-deployed": {
    severity: "warning",
    rule: "A Mac has `p2p_managed: installer`, so that runs install it, or `false`.",
  },
  "no-address": {
    severity: "warning",
    rule: "A deployed host can be reached by others over at least one path.",
  },
  exposed: {
    severity: "warning",
    rule: "Only the fleet can reach a daemon: it listens on loopback only, or `p2p:firewall` closes its ports.",
  },
  "unnamed-source": {
    severity: "warning",
    rule: "A host that has only the direct path, or depends on a broker, has an IP address of its own, so that the other hosts' firewalls can admit it.",
  },
  "relay-target": {
    severity: "warning",
    rule: "The keys from `relay_primary` to `relay_quaternary` name deployed hosts with `relay_capable: true` that are not in relay mode themselves.",
  },
  "relay-voters": {
    severity: "warning",
    rule: "A fleet with hosts in relay mode has a host with `relay_capable: true`; without one the voters relay.",
  },
  "coordinator-relayed": {
    severity: "warning",
    rule: "A host with `role: coordinator` is not in relay mode: such a node cannot lead.",
  },
  "coordinator-second": {
    severity: "warning",
    rule: "One deployed host has `role: coordinator`. If several have it, `preferred_leader` chooses the one that leads, because two daemons started as coordinators would both lead permanently.",
  },
  "preferred-leader": {
    severity: "warning",
    rule: "`preferred_leader` names a host that can lead: deployed, with `role: coordinator`, not in relay mode, and a voter.",
  },
  "preferred-leader-elo": {
    severity: "warning",
    rule: "`preferred_leader` and `elo_sync.coordinator` name the same host.",
  },
  "coordinator-votes": {
    severity: "warning",
    rule: "The host that leads is a voter: the voters confirm no other host as the leader.",
  },
  // These rules concern the voters, and host names in other sections of the file.
  "voter-unknown": {
    severity: "error",
    rule: "Every entry of `p2p_voters` is a host of the file.",
  },
  "voter-duplicate": { severity: "warning", rule: "`p2p_voters` names every voter once." },
  "voter-inactive": { severity: "warning", rule: "Voters are deployed." },
  "voter-unroutable": { severity: "warning", rule: "Other nodes can reach every voter." },
  "voter-weak": {
    severity: "warning",
    rule: "Voters are not in relay mode, not containers and not ephemeral.",
  },
  "voters-legacy": {
    severity: "warning",
    rule: "Voters are listed in `p2p_voters`, not flagged by `p2p_voter`.",
  },
  "voters-missing": { severity: "error", rule: "`p2p_voters` has at least one voter." },
  "quorum-unreachable": {
    severity: "error",
    rule: "The effective voters reach the quorum, floor(declared / 2) + 1.",
  },
  "quorum-margin": { severity: "warning", rule: "The quorum survives the loss of one voter." },
  "coordinator-missing": {
    severity: "error",
    rule: "At least one deployed host has `role: coordinator`: only such a process can lead.",
  },
  "no-peers": {
    severity: "error",
    rule: "In a fleet of several hosts every host has at least one peer to contact when it starts.",
  },
  "dangling-reference": {
    severity: "warning",
    rule: "Lists of host names name hosts of the file.",
  },
  "reference-inactive": {
    severity: "warning",
    rule: "Preferred hosts (`priority_hosts`, `elo_sync.coordinator`) are deployed.",
  },
  "relays-one-provider": {
    severity: "warning",
    rule: "The relays of a fleet with relayed hosts are at more than one provider.",
  },
  // These rules point out details that do not refuse a host.
  "unknown-key": {
    severity: "info",
    rule: "The key is known; unknown ones are kept and not used.",
  },
  "host-key-rsa": {
    severity: "warning",
    rule: "`ssh_host_key` is an Ed25519 or ECDSA key; Pulumi's command plugin cannot use an RSA one.",
  },
  "duplicate-host-key": {
    severity: "warning",
    rule: "No two machines have the same `ssh_host_key`, as after copying a disk.",
  },
  "same-machine": {
    severity: "warning",
    rule: "No two entries describe one machine, whatever their status: by SSH address, tailnet address, instance id or host key.",
  },
  "relay-flags": {
    severity: "info",
    rule: "`nat_blocked` and `force_relay_mode` agree; if not, either one turns relay mode on.",
  },
  "repo-root": {
    severity: "info",
    rule: "`ringrift_path` names the ai-service directory; if it names the repository's root, `/ai-service` is appended.",
  },
  "user-in-host": { severity: "info", rule: "`ssh_host` holds no user." },
  "host-key-missing": {
    severity: "info",
    rule: "`ssh_host_key` pins the host's key; without it the host is untrusted and not changed.",
  },

  // These rules concern the stack's settings file instead of the inventory.
  "setting-outside-config": {
    severity: "error",
    rule: "In `Pulumi.<stack>.yaml` and `Pulumi.yaml`, every `p2p:` setting is below `config:`; Pulumi ignores a setting outside `config:`, or one without its prefix, so the run is refused.",
  },
  "variable-converted": {
    severity: "error",
    rule: "In those files, a variable's value or a command's word has quotes if Pulumi would change its text, such as `0123` to `83`, or `9.0` to `9`.",
  },
} as const satisfies Record<string, Rule>;

export type FindingCode = keyof typeof rules;

export const CODES: Readonly<Record<FindingCode, Rule>> = rules;
