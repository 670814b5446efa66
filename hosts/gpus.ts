/** Counts the NVIDIA GPUs that an entry's `gpu` names. */

/** Matches texts that mean no GPU, or an unknown one. */
const NO_GPU = /^\s*(none|no|off|false|null|cpu|cpu[ -]only|0|n\/?a|tbd|todo|unknown|[-?]*)\s*$/i;
/** Matches vendors and models whose machines have no nvidia-smi. */
const WITHOUT_NVIDIA_SMI =
  /\b(mps|apple|m[1-5]|amd|radeon|instinct|rocm|mi\d{2,3}\w?|rx ?\d{3,4}|intel|arc|gaudi\d?|tpu|trainium|inferentia|jetson|tegra|orin)\b/i;

/** These find the count in `8x H100`, `8×H100` and `H100 x8`, but not the lanes in `PCIe x16`. */
const LEADING_COUNT = /^\s*(\d{1,2})\s*[x\u00d7*]/i;
const TRAILING_COUNT =
  /(?<!pci-?e\s*(?:gen ?)?[\d.]*\s*)(?<![a-z])(?:x|[\u00d7*]\s*)(\d{1,2})\)?\s*$/i;
/** Matches a count without a model, as in `gpu: 2`; larger numbers are models. */
const BARE_COUNT = /^\s*([1-9]|1[0-6])\s*$/;

/**
 * Returns how many GPUs nvidia-smi has to find on a host with this `gpu` text; 0 if there is nothing to find.
 */
export function nvidiaGpus(text: string | undefined): number {
  if (text === undefined || NO_GPU.test(text) || /^\s*none\b/i.test(text)) return 0;
  const counts = text.split("+").map((item, index) => {
    if (WITHOUT_NVIDIA_SMI.test(item) && !/nvidia (?!jetson|tegra)/i.test(item)) return 0;
    const count = (LEADING_COUNT.exec(item) ??
      TRAILING_COUNT.exec(item) ??
      BARE_COUNT.exec(item))?.[1];
    // Without a count, the first item is one GPU. A later item may not be a GPU at all, as in `A100 + NVLink`.
    const defaultCount = index === 0 ? 1 : 0;
    return count === undefined ? defaultCount : Number(count);
  });
  return counts.reduce((sum, count) => sum + count, 0);
}
