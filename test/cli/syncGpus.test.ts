import { listedGpu } from "../../cli/shared/providerLists/gpus";
import { readInstances } from "../../cli/shared/providerLists/readList";
import { decideInstances } from "../../cli/sync/decideInstances";
import { editEntries } from "../../cli/sync/editEntries";
import { addHosts } from "../../cli/sync/newHosts";
import { nvidiaGpus } from "../../hosts/gpus";
import { loadInventory } from "../../hosts/inventory";
import { type ProviderName } from "../../hosts/providers";

const lambda = (type: object) => ({ instance_type: type });
const nebius = (platform: string, preset: string) => ({
  spec: { resources: { platform, preset } },
});

it.each<[ProviderName, object, string | undefined, number]>([
  ["vast", { gpu_name: "RTX 4090", num_gpus: 1 }, "RTX 4090", 1],
  ["vast", { gpu_name: "RTX 4090", num_gpus: 4 }, "4x RTX 4090", 4],
  ["vast", { gpu_name: "RTX 4090", num_gpus: 0 }, undefined, 0],
  ["vast", { gpu_name: "A100\nrole: coordinator", num_gpus: 1 }, undefined, 0],
  ["runpod", { gpu: { id: "NVIDIA A40", count: 2 } }, "2x NVIDIA A40", 2],
  ["runpod", { gpuCount: 1, machine: { gpuDisplayName: "H100 SXM" } }, "H100 SXM", 1],
  ["runpod", { gpuCount: 0, machine: { gpuDisplayName: "H100 SXM" } }, undefined, 0],
  ["lambda", lambda({ gpu_description: "A10 (24 GB)", specs: { gpus: 1 } }), "A10 (24 GB)", 1],
  ["lambda", lambda({ description: "8x A100 (40 GB SXM4)" }), "8x A100 (40 GB SXM4)", 8],
  ["lambda", lambda({ description: "4x CPU General", specs: { gpus: 0 } }), undefined, 0],
  ["vultr", { plan: "vcg-a100-12c-120g-80vram" }, "A100", 1],
  ["vultr", { plan: "vbm-112c-2048gb-8-h100-gpu" }, "8x H100", 8],
  ["vultr", { plan: "vbm-256c-3072gb-8-mi325x-gpu" }, "8x MI325X", 0],
  ["vultr", { plan: "vbm-24c-384gb-amd" }, undefined, 0],
  ["nebius", nebius("gpu-h100-sxm", "8gpu-128vcpu-1600gb"), "8x H100", 8],
  ["nebius", nebius("cpu-d3", "4vcpu-16gb"), undefined, 0],
])("reads %s's %j as %s, of which nvidia-smi has to find %d", (provider, item, gpu, count) => {
  const listed = listedGpu(provider, item);
  expect([listed, nvidiaGpus(listed)]).toEqual([gpu, count]);
});

/** Vast.ai lists two machines with two GPUs each; the file has only the first. */
function sync(text: string, standby?: string) {
  const machines = [1, 2].map((id) => ({
    id,
    actual_status: "running",
    ssh_host: "203.0.113.7",
    ssh_port: 4000 + id,
    gpu_name: "RTX 4090",
    num_gpus: 2,
  }));
  const list = readInstances("vast", JSON.stringify(machines), "list");
  const options = { today: "2026-12-01", unlisted: undefined, enable: false, standby };
  const decision = decideInstances("vast", loadInventory(text, "f.yaml").fleet!, list, options);
  const after = addHosts(editEntries(text, decision.changes).text, decision.added) ?? "";
  const hosts = [...loadInventory(after, "f.yaml").fleet!.hosts.values()];
  return { ...decision, after, gpus: hosts.map(({ gpus }) => gpus) };
}

const FILE = `hosts:
  vast-1:
    ssh_host: 203.0.113.7
    ssh_port: 4001
    vast_instance_id: 1
    provider_scope: ours
    status: ready
`;

it("writes the GPU of new hosts and of those without the key, once", () => {
  const { gpus, changes, after } = sync(FILE);
  expect(gpus).toEqual([2, 2]);
  expect(changes).toMatchObject([{ host: "vast-1", reason: "its GPU is 2x RTX 4090" }]);
  expect(sync(after)).toMatchObject({ changes: [], after });
});

it.each(["none", "RTX 3090"])("keeps gpu: %s, which a person wrote", (gpu) => {
  expect(sync(`${FILE}    gpu: ${gpu}\n`).changes).toEqual([]);
});

it("does not make the standby a trainer, and says so", () => {
  expect(sync(FILE, "vast-1")).toMatchObject({
    gpus: [0, 2],
    remarks: [expect.stringContaining("set training_enabled: false")],
  });
  expect(sync(`${FILE}    training_enabled: false\n`, "vast-1").gpus).toEqual([2, 2]);
});
