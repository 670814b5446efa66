import { ownLineage } from "../../../components/shared/processes";

it("lists this process and its parent", () => {
  const lineage = ownLineage();
  const find = (pid: number) => lineage.find((one) => one.pid === pid);
  expect([find(process.pid)?.parent, find(process.ppid)?.pid]).toEqual([
    process.ppid,
    process.ppid,
  ]);
});
