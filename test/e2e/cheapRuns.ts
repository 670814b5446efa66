/** These options give a new stack the secrets provider of test/vault.js, in place of a passphrase. */
export const CHEAP_SECRETS = ["--secrets-provider", "hashivault://test"];

/** With this variable, a run of the program takes less processor time. */
export const CHEAP_NODE = {
  NODE_OPTIONS: `--require ${JSON.stringify(`${__dirname}/shortLived.js`)}`,
};
