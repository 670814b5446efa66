/** Divides the soak's files into parts of under an hour. It prints `PART MINUTES FILE` for each file. */
const { filesOf } = require("./groups.js");

/** It leaves a reserve for the set-up. */
const PART_MINUTES = 50;
/** Assumed for a file that is not listed below. */
const USUAL_MINUTES = 5;

/** The minutes of the longer files, measured on two cores that three other files shared. */
const MINUTES = {};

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
