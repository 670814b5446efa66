/** Like the project's program: loads only the parts of the SDK that these programs use. */
require("../../bin/runtime/lateModules.js").loadSdkLate(__filename);
