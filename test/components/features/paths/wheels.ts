import { readdirSync } from "node:fs";
import { join } from "node:path";
import { LIBRARIES } from "../../../../components/features/relay/libraries";
import { fillWheels } from "../../../../lab/fleet/cache";
import { silent } from "../../../../lab/fleet/progress";

/** Paths of the libraries for these kinds of brokers, among the lab's wheels. */
export async function wheelsOf(kinds: readonly string[]): Promise<string[]> {
  const wanted = Object.entries(LIBRARIES).flatMap(([kind, all]) =>
    kinds.includes(kind) ? all : [],
  );
  if (wanted.length === 0) return [];
  const folder = await fillWheels(silent);
  return wanted.map(({ project, version }) => {
    const start = `${project.replaceAll("-", "_")}-${version}-`;
    const name = readdirSync(folder).find((one) => one.startsWith(start));
    if (name === undefined) throw new Error(`${folder} has no ${start}*.whl`);
    return join(folder, name);
  });
}
