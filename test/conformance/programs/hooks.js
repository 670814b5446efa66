const skip = ["--skip-preview"];

module.exports = {
  about: "hooks run before a create or update that is carried out; errors warn or fail the step",
  steps: [
    { run: "preview", says: ["early saw plain"], saysNot: ["late saw"] },
    {
      run: "up",
      says: ["late saw plain: none to 1", 'BeforeCreate hook "lost" failed: no session'],
    },
    { run: "up", saysNot: [" saw ", "no session"] },
    {
      run: "up",
      step: 2,
      args: [...skip, "--continue-on-error"],
      says: [
        "late saw plain: 1 to 2",
        'BeforeUpdate hook "lost" failed: no session',
        'before hook "strict" failed: refused',
      ],
    },
    // Without hooks the state's format is 3 again.
    { run: "up", step: 3 },
  ],
  program({ pulumi, conf, step }) {
    const say =
      (who) =>
      ({ name, oldInputs, newInputs }) =>
        pulumi.log.info(`${who} saw ${name}: ${oldInputs?.value ?? "none"} to ${newInputs.value}`);
    const fail = (text) => () => Promise.reject(new Error(text));
    const early = new pulumi.ResourceHook("early", say("early"), { onDryRun: true });
    const late = new pulumi.ResourceHook("late", say("late"));
    const lost = new pulumi.ResourceHook("lost", fail("no session"), { ignoreErrors: true });
    const strict = new pulumi.ResourceHook("strict", fail("refused"));
    const before = (...hooks) =>
      step === 3 ? {} : { hooks: { beforeCreate: hooks, beforeUpdate: hooks } };
    const value = Math.min(step, 2);
    const plain = new conf.Thing("plain", { value }, before(early, late));
    const warned = new conf.Thing("warned", { value }, { ...before(lost), dependsOn: plain });
    if (step > 1) new conf.Thing("stopped", {}, { ...before(strict), dependsOn: warned });
  },
};
