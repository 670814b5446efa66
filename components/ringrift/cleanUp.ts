/** When RingRift's daemon cleans up a disk, and what it deletes. copy_space.py and torch_download.py in payload/ have the same figures. */

/** The clean-up begins at this use of the disk, with reserved blocks counted as used. No variable moves it. */
export const CLEAN_UP_PERCENT = 88;

/** Our copies of large files take no disk above this use, and status and the alerts warn of a fuller one. */
export const CAP_PERCENT = 85;

/** The team's own policy, which the data guard leaves alone. */
export const CLEAN_UP_DELETES = `from ${CLEAN_UP_PERCENT} % of its data's disk, the daemon deletes selfplay older than seven days, copied or not, and small or merged folders of data/games/synced`;
