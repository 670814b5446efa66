/** Defines the kinds of fields that the schemas in this folder share. */

import * as z from "zod";

type DeepReadonly<T> = unknown extends T ? T : { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

/** This is the type of the values that a schema describes. */
export type Stored<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

export const text = z.string();
export const texts = z.array(text);
export const number = z.number();
export const trueOrAbsent = z.literal(true).optional();

/** A field that an older version did not write is read as null. */
export const orNull = <T extends z.ZodType>(schema: T) => schema.nullable().default(null);
export const textOrNull = orNull(text);

export const byName = <T extends z.ZodType>(schema: T) => z.record(text, schema);

/** Accepts any text, because another version may know more words. The type limits what this version writes. */
export const word = <Words extends string>() => text as unknown as z.ZodType<Words>;
