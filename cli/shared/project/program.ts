/** Has the program of a project that `fleet init` has written. */

/** This line is the whole program of a new project. */
export const PROGRAM = 'module.exports = require("p2p-fleet");';
