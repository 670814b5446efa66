/** Updates the inventory from a provider's list of machines. */

import { readFileSync } from "node:fs";
import { decodeForeignText } from "../../hosts/encoding";
import { isCurrency } from "../../hosts/price";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { whyUnreadable } from "../../hosts/unreadable";
import { planOrErrors, readInventory } from "../inventoryFile";
import { addHosts } from "../newHosts";
import { loadStackContext } from "../stack/settings";
import { printJson } from "../terminal";
import { textDiff } from "../../components/diff";
import { replaceFile } from "../trust/replaceFile";
import { UsageError } from "../usageError";
import { decideInstances } from "./decideInstances";
import { editEntries } from "./editEntries";
import { fetchPages } from "./fetchPages";
import { leftAtFormerAddresses } from "./formerAddresses";
import { asJson, isConclusive, report } from "./providerReport";
import { fromPages, type InstanceList, readInstances } from "./readList";

export interface SyncProviderOptions {
  readonly file?: string;
  readonly stack?: string;
  readonly from?: string;
  readonly write?: boolean;
  readonly dryRun?: boolean;
  readonly enable?: boolean;
  readonly unlisted?: "mark" | "keep";
  readonly currency?: string;
  readonly json?: boolean;
}

export async function runSyncProvider(
  provider: ProviderName,
  options: SyncProviderOptions,
): Promise<void> {
  const { stack, from, write = false, dryRun = false, enable = false, unlisted } = options;
  const { file, planOptions, reportFaults } = loadStackContext(options.file, { stack });
  if (write && dryRun) throw new UsageError("--write and --dry-run exclude each other");
  if (file === "-" && write) throw new UsageError("--write: a file is needed");
  if (file === "-" && from === "-")
    throw new UsageError("--file and --from cannot both be standard input");
  const currency = options.currency?.toUpperCase();
  if (currency !== undefined && !isCurrency(currency))
    throw new UsageError(`--currency: expected a code such as EUR or USD, got ${currency}`);
  const text = readInventory(file);
  const planned = planOrErrors(text, file, planOptions);
  if (!planned) return;
  reportFaults(planned.plan);
  const list = await readFrom(provider, from);
  const today = new Date().toISOString().slice(0, 10);
  const decided = decideInstances(provider, planned.fleet, list, {
    today,
    unlisted,
    enable,
    currency,
  });
  const { text: edited, refused } = editEntries(text, decided.changes);
  const moved = decided.changes
    .filter(({ host, values }) => "ssh_host" in values && !refused.includes(host))
    .map(({ host }) => [host, planned.fleet.hosts.get(host)?.ssh.host ?? ""] as const);
  const remarks = [...decided.remarks, ...leftAtFormerAddresses(edited, moved)];
  const decision = { ...decided, remarks };
  const extended = addHosts(edited, decision.added);
  const after = extended ?? edited;
  const isWritten = write && after !== text;
  if (isWritten) replaceFile(file, text, after);
  const outcome = {
    refused,
    isWritten,
    isExtended: extended !== undefined,
    isFetched: from === undefined,
  };
  if (options.json) printJson({ file, provider, ...asJson(decision, list, outcome) });
  else {
    process.stdout.write(textDiff(file, text, after));
    process.stderr.write(report(file, provider, decision, list, outcome));
  }
  const isUnsure =
    !isConclusive(decision, list) || (decision.unlisted.length > 0 && unlisted !== "keep");
  const isOpen = refused.length > 0 || !outcome.isExtended || (after !== text && !isWritten);
  process.exitCode = isOpen || isUnsure ? 1 : 0;
}

async function readFrom(provider: ProviderName, from: string | undefined): Promise<InstanceList> {
  if (from === undefined) {
    const pages = await fetchPages(provider, process.env);
    return fromPages(provider, pages, `the answer of ${PROVIDERS[provider].title}'s API`);
  }
  const place = from === "-" ? "standard input" : from;
  let text: string;
  try {
    text = decodeForeignText(readFileSync(from === "-" ? 0 : from));
  } catch (error) {
    throw new UsageError(`cannot read ${place}: ${whyUnreadable(error)}`);
  }
  return readInstances(provider, text, place);
}
