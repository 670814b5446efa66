/** A test's run of the program ends before V8's optimizing compiler has paid for itself. */
if (process.argv[1]?.includes("pulumi/cmd/run"))
  require("node:v8").setFlagsFromString("--no-turbofan");
