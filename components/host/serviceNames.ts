/** The names of the team's services. */

/** On a host, so that a name never collides with a support service; host/service_record.py has the same. */
const PREFIX = "team-";

export const NAME_RULE =
  "a name of up to 32 lower case letters, digits and hyphens that starts with a letter";

export const isServiceName = (name: string): boolean => /^[a-z][a-z0-9-]{0,31}$/.test(name);

/** Of its folder and log, and the end of its unit's name. */
export const installedName = (name: string): string => PREFIX + name;

export const teamName = (installed: string): string => installed.slice(PREFIX.length);
