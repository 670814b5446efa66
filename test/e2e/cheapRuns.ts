/** These options give a new stack the secrets provider of test/vault.js, in place of a passphrase. */
export const CHEAP_SECRETS = ["--secrets-provider", "hashivault://test"];
