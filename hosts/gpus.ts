/** Counts the NVIDIA GPUs that an entry's `gpu` names. */

/** Matches texts that mean no GPU, or an unknown one. */
const NOTHING = /^\s*(none|no|off|false|null|cpu|cpu[ -]only|0|n\/?a|tbd|todo|unknown|[-?]*)\s*$/i;
/** Matches makes whose machines have no nvidia-smi. */
const OTHER_MAKES =
  /\b(mps|apple|m[1-5]|amd|radeon|instinct|rocm|mi\d{2,3}\w?|rx ?\d{3,4}|intel|arc|gaudi\d?|tpu|trainium|inferentia|jetson|tegra|orin)\b/i;

/** These find the count in `8x H100`, `8×H100` and `H100 x8`, but not the lanes in `PCIe x16`. */
const BEFORE = /^\s*(\d{1,2})\s*[x\u00d7*]/i;
const AFTER = /(?<!pci-?e\s*(?:gen ?)?[\d.]*\s*)(?<![a-z])(?:x|[\u00d7*]\s*)(\d{1,2})\)?\s*$/i;
/** Matches a count without a model, as in `gpu: 2`; larger numbers are models. */
const ALONE = /^\s*([1-9]|1[0-6])\s*$/;

/**
 * Returns how many GPUs nvidia-smi has to find on a host with this `gpu` text; 0 if there is nothing to find.
 */
export function nvidiaGpus(text: string | undefined): number {
  if (text === undefined || NOTHING.test(text) || /^\s*none\b/i.test(text)) return 0;
  const counts = text.split("+").map((part, index) => {
    if (OTHER_MAKES.test(part) && !/nvidia (?!jetson|tegra)/i.test(part)) return 0;
    const count = (BEFORE.exec(part) ?? AFTER.exec(part) ?? ALONE.exec(part))?.[1];
    // What follows a plus without a number may be no GPU: `A100 + NVLink`.
    return count === undefined ? Number(index === 0) : Number(count);
  });
  return counts.reduce((sum, count) => sum + count, 0);
}
