/** A slow link delays every frame in each direction, and limits the rate towards the host. */
export const SLOW_LINK = { delayMs: 150, megabits: 2 } as const;

/** How long a login as the wrong user waits before it ends. */
export const WRONG_USER_SECONDS = 10;

/** All faults of lab hosts, with a line for the help. */
export const FAULT_SUMMARIES = {
  "daemon-killed": "kill -9 the owner of the daemon's port, once",
  "daemon-missing-module":
    "remove psutil from every Python environment and kill the daemon: a crash loop",
  "unit-edited":
    "edit the daemon's unit (or supervisord program) by hand, so that it is no longer restarted",
  cut: "take the host's link down",
  off: "switch the host off without warning",
  "stalled-sshd": "stop sshd: connections are accepted and get no banner",
  "disk-full": "fill the host's disk",
  "slow-link": `delay every frame by ${SLOW_LINK.delayMs} ms each way, and let ${SLOW_LINK.megabits} Mbit/s towards the host through`,
  "index-down": "the package index and the Debian mirror are gone for this host",
  "sudo-password": "sudo asks the login user for a password",
  "wrong-user": `the login says which other user to log in as, and ends after ${WRONG_USER_SECONDS} s`,
  "login-waits": "the login prints a question, and waits for an answer",
  "login-talks": "a login script prints JSON, and ends in the middle of a line",
  "one-session": "sshd takes one command at a time (MaxSessions 1)",
  "port-taken": "another program (unit somebody-else on systemd) takes the daemon's port",
  "new-address": "the router of a host behind NAT gets another address, and drops its connections",
} as const;

export type FaultName = keyof typeof FAULT_SUMMARIES;
