/**
 * jest compiles every module again for each test file, and Pulumi's SDK alone has megabytes of them. This keeps V8's
 * compiled code for the next file of the same worker. Each file still gets its own instance of every module.
 */
const vm = require("node:vm");

const compile = vm.compileFunction;
const compiled = new Map();

vm.compileFunction = (source, parameters, options = {}) => {
  const known = compiled.get(options.filename);
  if (known?.source === source)
    return compile(source, parameters, { ...options, cachedData: known.code });
  const result = compile(source, parameters, { ...options, produceCachedData: true });
  compiled.set(options.filename, { source, code: result.cachedData });
  return result;
};
