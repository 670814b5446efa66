/** Defines the names of the team's services. */

/**
 * A name has this prefix on a host, so that it never collides with a support service; payload/agent/paths.py has the
 * same.
 */
const PREFIX = "team-";

export const NAME_RULE =
  "a name of up to 32 lower case letters, digits and hyphens that starts with a letter";

export const isServiceName = (name: string): boolean => /^[a-z][a-z0-9-]{0,31}$/.test(name);

/** Returns the name of a service's folder and log, which is also the end of its unit's name. */
export const installedName = (name: string): string => PREFIX + name;

/** Returns the name by which users know a service: a support service's own, or the team's name for theirs. */
export const shownName = (installed: string): string =>
  installed.startsWith(PREFIX) ? teamName(installed) : installed;

export const teamName = (installed: string): string => installed.slice(PREFIX.length);
