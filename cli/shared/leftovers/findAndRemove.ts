/** Finds what belongs to no host at Tailscale and Cloudflare, and deletes it on request. */

import { type Orphan } from "./orphan";
import { type OrphanService } from "./services";

export interface Found {
  readonly orphans: readonly (Orphan & { readonly removed: boolean })[];
  /** Why something could not be checked or removed. */
  readonly failures: readonly string[];
}

/** Searches all services, and removes our orphans if asked to. If one service fails, the other is still checked. */
export async function findAndRemove(
  services: readonly OrphanService[],
  isRemoving: boolean,
): Promise<Found> {
  const failures: string[] = [];
  const attempt = async <T>(work: Promise<T>): Promise<T | undefined> => {
    try {
      return await work;
    } catch (error) {
      failures.push((error as Error).message);
      return undefined;
    }
  };
  const timer = setTimeout(() => process.stderr.write("searching for orphans\n"), 2000);
  const searches = await Promise.all(services.map((place) => attempt(place.find())));
  clearTimeout(timer);
  const orphans: Found["orphans"][number][] = [];
  for (const [index, place] of services.entries()) {
    // In this order, because an object can be removed only after those that refer to it.
    for (const orphan of searches[index] ?? []) {
      const isTried = isRemoving && orphan.isOurs;
      const done = isTried && (await attempt(place.remove(orphan).then(() => true))) === true;
      orphans.push({ ...orphan, removed: done });
    }
  }
  return { orphans, failures };
}
