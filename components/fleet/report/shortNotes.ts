/** Shortens the notes that are the same in every run. `--details` shows them in full. */

/** Each entry has a pattern for the whole note, and its replacement. */
const SHORT: readonly (readonly [RegExp, string])[] = [
  [/^no firewall of ours: .*/, "no firewall of ours; only the health port is open"],
  [/^(\S+ is active too): .*/, "$1, and must admit the fleet"],
  [/^(has a GPU and training enabled, but its Python has no torch): .*/, "$1"],
  [/^(not started at boot): .*/, "$1: no usable start script"],
  [/^(\S+ was edited by hand and is kept); .*/, "$1"],
  [/^its volume ignores file modes, .*/, "whoever shares its volume can read its keys"],
  [/^(models will not reach the leader), .*/, "$1: see docs/operate/transfers.md"],
  [/^(.* a training loop outside p2p:services: .*?)\. It .*/, "$1; --details says more"],
  [/^(cloudflared cannot use the host's proxy): .*/, "$1"],
];

export function shortNote(note: string): string {
  const [pattern, short] = SHORT.find(([one]) => one.test(note)) ?? [];
  return pattern === undefined || short === undefined ? note : note.replace(pattern, short);
}
