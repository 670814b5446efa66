/**
 * Keeps the SDK's connections to the engine away from a proxy, in this process and its children. Unlike Go, gRPC for
 * Node makes no exception for the loopback. It reads `no_proxy` only without `no_grpc_proxy`, so that list is kept.
 */
const { env } = process;

if (env.grpc_proxy || env.https_proxy || env.http_proxy) {
  const listed = (env.no_grpc_proxy || env.no_proxy || "").split(",").filter(Boolean);
  env.no_grpc_proxy = [...new Set([...listed, "127.0.0.1", "localhost"])].join(",");
}
