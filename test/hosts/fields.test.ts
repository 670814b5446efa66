import { integer } from "../../hosts/fields";

it("reads negative integers within the range, and none that YAML readers disagree about", () => {
  const read = (text: string) => integer(-20, 19).safeParse(text).data;
  expect(["-20", "-5", "0", "19"].map(read)).toEqual([-20, -5, 0, 19]);
  for (const text of ["-21", "20", "-0", "-05", "--5", "-", "+5"])
    expect(read(text)).toBeUndefined();
  expect(integer(1, 65_535).safeParse("-22").success).toBe(false);
});
