/** Like a real run, a test loads the parts of Pulumi's SDK that the program does not use only when it asks for them. */
const { LATE_MODULES, whenAsked } = require("../bin/runtime/lateModules.js");

for (const name of LATE_MODULES) jest.doMock(name, () => whenAsked(() => jest.requireActual(name)));
