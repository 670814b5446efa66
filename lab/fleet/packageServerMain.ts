import { writeFileSync } from "node:fs";
import { INDEX_PORT, LAB_ADDRESS } from "./network";
import { packageServer } from "./packageServer";

const [wheels = "", debs = "", mirror = "", gone = "", ready = "", teamWheels] =
  process.argv.slice(2);
packageServer({ wheels, teamWheels, debs, mirror, gone }).listen(INDEX_PORT, LAB_ADDRESS, () =>
  writeFileSync(ready, ""),
);
