import { median } from "./median";

test.each([
  [[7], 7],
  [[100, 9, 20], 20],
  [[30, 10], 20],
])("the median of %j is %d", (values, expected) => {
  expect(median(values)).toBe(expected);
});
