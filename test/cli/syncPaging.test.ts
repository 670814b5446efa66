import { findGaps, pagingOf } from "../../cli/shared/providerLists/paging";

const gapsOf = (...ids: string[]) => findGaps([{ ...pagingOf({ total: 2 }), kind: "", ids }]);

it("notices one missing machine in a list, so that sync does not take it for gone", () => {
  const gap = { reason: "it has 1 of 2 machines", isCertain: true };
  expect([gapsOf("a"), gapsOf("a", "a"), gapsOf("a", "b")]).toEqual([[gap], [gap], []]);
});
