module.exports = {
  about: "a hook takes one of the slots of PULUMI_PARALLEL for as long as it runs",
  environment: { PULUMI_PARALLEL: "1" },
  steps: [{ run: "up", says: ["1 at a time"], saysNot: ["2 at a time"] }],
  program({ pulumi, conf }) {
    let running = 0;
    const work = new pulumi.ResourceHook("work", async () => {
      await pulumi.log.info(`${++running} at a time`);
      await new Promise((resolve) => setTimeout(resolve, 200));
      running--;
    });
    for (const name of ["a", "b", "c"])
      new conf.Thing(name, {}, { hooks: { beforeCreate: [work] } });
  },
};
