import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { decodeInventory } from "../../hosts/encoding";
import { whyUnreadable } from "../../hosts/unreadable";
import { type LabHandle } from "../hosts/boot";
import { readMachines } from "../hosts/machine";
import { bootAll } from "./bootAll";
import { fillCache } from "./cache";
import { type Checkout, describeLeftOut, readCheckout, stageCheckout } from "./checkout";
import { startCloudflare } from "./cloudflare";
import { fillCloudflaredCache } from "./cloudflaredCache";
import { endLab, type Guard, startGuard } from "./guard";
import { assertIsolated } from "./isolation";
import { makeKeyPair } from "./keys";
import { defaultLabId, LabDirectory, type LabRecord, listLabs } from "./labDirectory";
import { LabError } from "./labError";
import { writeLabFiles } from "./labFiles";
import { prepareMachine } from "./machineCheck";
import { fittedMachines } from "./machines";
import { DISK_SIZE, type LabOptions } from "./options";
import { startPackageIndex } from "./packageIndex";
import { type Progress, silent } from "./progress";
import { checkPythonOnHosts, describePython } from "./python";
import { fillTeamWheels, type TeamWheels } from "./requirements";
import { trainingContainer } from "./roundSettings";
import { startTailnet } from "./tailnet";
import { fillTailnetCache } from "./tailnetCache";
import { until } from "./until";

/** Removes the remains of killed labs. */
export async function cleanOrphans(progress: Progress): Promise<void> {
  for (const directory of listLabs().filter((lab) => lab.isOrphaned())) {
    progress.step(`lab ${directory.id}: cleaning up, it was killed`);
    await endLab(directory);
  }
}

/** A lab that this process created. */
export interface MadeLab {
  readonly directory: LabDirectory;
  readonly guard: Guard;
}

/**
 * Creates and boots a lab; see Lab.up.
 * @throws LabError; nothing of the lab is left then
 */
export async function makeLab(options: LabOptions): Promise<MadeLab> {
  const { progress = silent, signal, python, requirements = [] } = options;
  const source = (path: string | undefined, fallback: string): string =>
    path ?? join(projectRoot(), "lab", fallback);
  const inventoryFile = source(options.inventory, "lab.yaml");
  const inventory = readInput(inventoryFile);
  const facts = readInput(source(options.machines, "machines.yaml"));
  const machines = fittedMachines(
    readMachines(inventory, facts, inventoryFile),
    inventory,
    options,
  );
  const directory = new LabDirectory(options.id ?? defaultLabId());
  const checkout = options.checkout === undefined ? null : readCheckout(options.checkout);
  if (checkout) {
    if (checkout.sizeMib >= (options.diskSize ?? Infinity))
      throw new LabError("input", `--disk: the checkout alone takes ${checkout.sizeMib} MiB`);
    progress.step(`checkout: ${checkout.folder}, ${checkout.sizeMib} MiB`);
    for (const line of describeLeftOut(checkout)) progress.step(`checkout: ${line}`);
  }
  if (python) progress.step(`python: ${python.folder}, ${describePython(python)}`);

  await prepareMachine(progress);
  const hasTailnet = options.with?.includes("tailnet") === true;
  const [cache, tailnet, wheels] = await Promise.all([
    fillCache(progress, signal),
    hasTailnet ? fillTailnetCache(progress, signal) : null,
    requirements.length > 0 ? fillTeamWheels(requirements, progress, signal) : null,
    options.with?.includes("cloudflare") ? fillCloudflaredCache(progress, signal) : null,
  ]).catch((error: unknown) => {
    throw signal?.aborted === true ? interrupted() : error;
  });
  await cleanOrphans(progress);
  if (signal?.aborted === true) throw interrupted();

  directory.claim();
  const make = async (): Promise<MadeLab> => {
    const operator = makeKeyPair();
    // Dead hosts have a key too, so that they are unreachable rather than unknown.
    const hosts = new Map(machines.map(({ name }) => [name, makeKeyPair()]));
    writeLabFiles(directory, inventory, machines, { operator, hosts }, python !== undefined);
    if (checkout) {
      stageCheckout(checkout, directory.checkout());
      options.adjustCheckout?.(directory.checkout());
    }
    directory.makeIdentitySecret();
    const diskSize = options.diskSize ?? defaultDiskSize(checkout, wheels);
    const guard = await startGuard(directory);
    const record: LabRecord = {
      id: directory.id,
      project: projectRoot(),
      createdAt: new Date().toISOString(),
      machines,
      base: cache.base,
      modules: cache.modules,
      with: options.with ?? [],
      checkout: checkout?.folder,
      python,
      requirements,
      paths: options.paths ?? !options.inUse,
      relay: options.relay ?? false,
      trainer: options.round ? trainingContainer(inventory, machines) : undefined,
      settings: options.settings,
      diskSize,
    };
    await startPackageIndex(directory, guard.init.pid, cache, wheels?.folder);
    if (tailnet) await startTailnet(directory, guard.init.pid, tailnet);
    const files = record.with.includes("cloudflare")
      ? await startCloudflare(directory, guard.init.pid, cache.base)
      : [];
    const handle: LabHandle = { directory, record, init: guard.init.pid };
    await bootAll(handle, { keys: { operator, hosts }, diskSize, files }, progress);
    await assertIsolated(guard.init.pid);
    if (python) await checkPythonOnHosts(handle, python);
    // Written last: a lab with a record is ready for use.
    directory.writeRecord(record);
    return { directory, guard };
  };
  const making = make();
  try {
    return await (signal === undefined ? making : Promise.race([making, abortion(signal)]));
  } catch (error) {
    await endLab(directory);
    // Without the lab the remaining steps fail. Waiting for them prevents that they create something after the cleanup.
    await Promise.race([making.catch(() => undefined), until(() => false, 3_000)]);
    if (directory.exists()) await endLab(directory);
    throw error;
  }
}

/** In MiB. Only the used part takes memory. The real daemon's selfplay wants 5 GB free, on a disk that is under 70 % full. */
function defaultDiskSize(checkout: Checkout | null, wheels: TeamWheels | null): number {
  if (checkout === null && wheels === null) return DISK_SIZE;
  // A wheel is downloaded and unpacked, and a rollback needs the previous environment too.
  const free = checkout === null ? 4096 : 8192;
  return free + 2 * (checkout?.sizeMib ?? 0) + 10 * (wheels?.sizeMib ?? 0);
}

/** @throws LabError "input" if the file cannot be read */
export function readInput(path: string): string {
  try {
    return decodeInventory(readFileSync(path));
  } catch (error) {
    throw new LabError("input", `cannot read ${path}: ${whyUnreadable(error)}`);
  }
}

function interrupted(): LabError {
  return new LabError("interrupted", "interrupted: nothing is left of the lab");
}

function abortion(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal.addEventListener("abort", () => reject(interrupted()), { once: true });
  });
}
