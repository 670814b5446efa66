import { gpuNotes, gpuStatus } from "../../../../components/host/facts/gpu";
import { nvidiaGpus } from "../../../../hosts/gpus";

describe("the number of GPUs in an entry", () => {
  it.each([
    [1, ["RTX 4090", "4090", "GH200 (96 GB)", "A100D-20C (vGPU)", "H100 PCIe x16", "Titan X 12"]],
    [1, ["A100 + NVLink", "RTX 40", "Tesla M40", "NVIDIA M4", "Quadro M4000"]],
    [2, ["2x RTX 4090", "2 x RTX 4090", "2×H100", "RTX 3090x2", "A10 (x2)", "2", "2*T4"]],
    [3, ["2x A100 + 1x T4"]],
    [0, [undefined, "", "none", "off", "TBD", "M3 Max/Ultra (MPS)", "Apple M2", "8x MI300X"]],
    [0, ["AMD Radeon RX 7900", "Intel Arc A770", "NVIDIA Jetson Orin", "None (CPU only)"]],
  ])("is %d for %j", (count, texts) => {
    expect(texts.map(nvidiaGpus)).toEqual(texts.map(() => count));
  });
});

describe("the GPU's status", () => {
  it("has no problem with at least the listed number", () => {
    expect(gpuStatus({ expected: 2, found: 4, error: null })?.problem).toBeNull();
    expect(gpuNotes(undefined)).toEqual([]);
  });

  it("names too few GPUs, or nvidia-smi's error, with a remedy", () => {
    expect(gpuNotes({ expected: 2, found: 1, error: null })).toEqual([
      expect.stringMatching(/^GPU: nvidia-smi finds 1, the inventory lists 2; reboot /),
    ]);
    const error = "nvidia-smi is missing";
    expect(gpuStatus({ expected: 1, found: null, error })?.problem).toBe(error);
  });
});
