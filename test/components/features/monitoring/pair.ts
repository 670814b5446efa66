/** The second of two monitors, in a fleet with five voters: the configuration for rules.test.yml. */
export const PAIR = {
  self: "h2",
  other: "h1",
  standsBy: true,
  forwarded: true,
  voters: { declared: ["h1", "h2", "h3", "h4", "h5"], quorum: 3 },
  runbook: "https://example.com/r",
  expiries: { "the fleet's service token": "1970-01-08T01:05:00Z" },
};
