/** Runs the `program` of a program file with the shared set-up. */
module.exports = (file) => {
  const pulumi = require("@pulumi/pulumi");
  const conf = require("./sdk.js");
  const config = new pulumi.Config();
  return require(file).program({ pulumi, conf, config, step: config.getNumber("step") ?? 1 });
};
