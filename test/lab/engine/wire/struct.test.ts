import * as fc from "fast-check";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import {
  equalValues,
  fromStruct,
  isUnknown,
  toStruct,
  UNKNOWN,
  UNKNOWNS,
} from "../../../../lab/engine/wire";
import { valueMap } from "./arbitrary";

describe("toStruct and fromStruct", () => {
  it("return the original value, through bytes", async () => {
    await fc.assert(
      fc.property(valueMap, (map) => {
        const bytes = toStruct(map).serializeBinary();
        const back = fromStruct(Struct.deserializeBinary(bytes));
        expect(equalValues(back, map)).toBe(true);
      }),
    );
  });

  it("keep null and omit undefined", () => {
    expect(fromStruct(toStruct({ a: null, b: undefined, c: [null] }))).toEqual({
      a: null,
      c: [null],
    });
  });

  it("are safe with a key named __proto__", () => {
    const map = JSON.parse('{"__proto__": {"polluted": true}, "a": 1}') as Record<string, never>;
    const back = fromStruct(toStruct(map));
    expect(Object.keys(back)).toEqual(["a"]);
    expect("polluted" in back).toBe(false);
  });

  it("read a missing struct as empty", () => {
    expect(fromStruct(undefined)).toEqual({});
  });
});

describe("isUnknown", () => {
  it("recognizes every typed form and nothing else", () => {
    expect([...UNKNOWNS].map(isUnknown)).toEqual(Array.from({ length: 7 }, () => true));
    expect([[UNKNOWN], { a: UNKNOWN }, `${UNKNOWN}x`, "", null, undefined].map(isUnknown)).toEqual(
      Array.from({ length: 6 }, () => false),
    );
  });
});
