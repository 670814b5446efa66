export { projectRoot } from "../../cli/projectRoot";
