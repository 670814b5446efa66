/** Values of Pulumi's protocol: types, protobuf conversion and helpers, for the engine and its providers. */
export * from "./mask";
export * from "./sentinels";
export * from "./struct";
export * from "./values";
export * from "./walk";
