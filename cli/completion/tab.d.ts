/** The package names its types only in `exports`, which this project's `moduleResolution` does not read. */
declare module "@bomb.sh/tab" {
  export * from "@bomb.sh/tab/dist/index.mjs";
}
