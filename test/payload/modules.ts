import { listPythonFiles } from "../../components/host/sources";

/** These act on the machine when they are imported. */
const SCRIPTS = ["agent/boot.py", "forwarder/__main__.py"];

/** Dotted names of the modules in the packages below payload/. */
export function importableModules(): string[] {
  const paths = listPythonFiles("payload");
  return paths
    .filter((path) => paths.includes(path.replace(/\/.*/, "/__init__.py")) && path.includes("/"))
    .filter((path) => !SCRIPTS.includes(path) && !path.endsWith("/__init__.py"))
    .map((path) => path.slice(0, -".py".length).replaceAll("/", "."));
}
