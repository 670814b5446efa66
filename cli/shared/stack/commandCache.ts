/** Caches that last for one command, also if a process runs several, as the tests do. */

interface Cache {
  clear(): void;
}

const caches: Cache[] = [];

/** Returns the given cache, which is emptied before each command. */
export function commandCache<T extends Cache>(cache: T): T {
  caches.push(cache);
  return cache;
}

export function clearCommandCaches(): void {
  for (const cache of caches) cache.clear();
}
