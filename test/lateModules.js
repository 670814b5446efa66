/** Like a real run, a test loads the parts of Pulumi's SDK that the program does not use only when it asks for them. */
const { LATE_MODULES, whenAsked } = require("../bin/runtime/lateModules.js");

// jest maps stack traces itself.
for (const name of [...LATE_MODULES, "source-map-support/register"]) {
  try {
    jest.doMock(name, () => whenAsked(() => jest.requireActual(name)));
  } catch (error) {
    // Not every version of the SDK has all of these modules.
    if (error.code !== "MODULE_NOT_FOUND") throw error;
  }
}
