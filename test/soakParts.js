/** Divides the soak's files into parts of under an hour. It prints `PART MINUTES FILE` for each file. */
const { filesOf } = require("./groups.js");

/** It leaves a reserve for the set-up. A longer file is a part of its own. */
const PART_MINUTES = 50;
/** Assumed for a file that is not listed below. */
const USUAL_MINUTES = 5;

/** The minutes of the longer files, measured on two cores. Most ran beside other files, and are quicker alone. */
const MINUTES = {
  "e2e/failoverFaults": 55,
  "e2e/failoverMoreFaults": 52,
  "e2e/kills": 46,
  "e2e/releases": 39,
  // This is five times the minutes of one seed, measured alone.
  "components/copies/mishaps": 38,
  "e2e/faultsBefore": 38,
  "e2e/partialRuns": 34,
  "e2e/monitoring": 33,
  "e2e/prediction": 29,
  "e2e/installed": 27,
  "conformance/crash": 21,
  "e2e/faultMatrix": 21,
  "e2e/faults": 21,
  "e2e/relay": 20,
  "e2e/rehearsal": 19,
  "components/fleet/rollout/prediction": 18,
  "e2e/paths": 17,
  "e2e/repair": 16,
  "e2e/support": 16,
  "e2e/converge": 15,
  "e2e/tailnet": 15,
  "e2e/tunnelResources": 15,
  "conformance/conformance": 15,
  "e2e/failover": 12,
  "e2e/services": 12,
  "e2e/wayBackToRelease": 12,
  "cli/deploy/wholeTruth": 11,
  "compat/hosts.e2e": 11,
  "e2e/provisioning": 11,
  "e2e/tailnetLife": 10,
  "e2e/teamProject": 10,
  "e2e/workAlerts": 10,
  "e2e/mac": 9,
  "e2e/queueAlerts": 9,
  "e2e/tunnelDrift": 9,
  "e2e/runners": 7,
  "e2e/source": 7,
  "e2e/token": 7,
  "e2e/provisioningLife": 6,
  "e2e/tunnels": 6,
  "e2e/twoScreens": 6,
  "e2e/workflow": 6,
};

/** @param {string} file relative to test/ */
const minutesOf = (file) => MINUTES[file.replace(/\.test\.ts$/, "")] ?? USUAL_MINUTES;

/**
 * Puts each file, the longest first, into the first part that has room for it.
 * @param {string[]} files
 * @returns {string[][]}
 */
function partsOf(files) {
  const parts = [];
  const total = (part) => part.reduce((sum, file) => sum + minutesOf(file), 0);
  for (const file of [...files].sort().sort((a, b) => minutesOf(b) - minutesOf(a))) {
    const part = parts.find((one) => total([...one, file]) <= PART_MINUTES);
    if (part) part.push(file);
    else parts.push([file]);
  }
  return parts;
}

for (const [index, part] of partsOf(filesOf("soak", __dirname)).entries())
  for (const file of part) console.log(`${index + 1} ${minutesOf(file)} test/${file}`);
