import { compareRounds, type Comparison } from "./comparison.ts";
import { runEcho, type EchoRunOptions } from "../rpc/echo/echo-run.ts";

export interface CompareGrpcOptions extends Omit<EchoRunOptions, "groups"> {
  /** The number of alternating rounds per side. */
  readonly rounds: number;
}

/**
 * Runs the same echo against dt and @grpc/grpc-js in alternating rounds, each with its own server and
 * client process. The gRPC messages are plain bytes, so they have no protobuf cost.
 */
export function compareWithGrpc(options: CompareGrpcOptions): Promise<Comparison> {
  const { size, inFlight, seconds, rounds } = options;
  return compareRounds({
    workload: "echo",
    config: { size, inFlight, seconds, rounds, peer: "@grpc/grpc-js, one channel" },
    fsync: "none",
    ours: () => runEcho("rpc", { ...options, groups: 0 }),
    peer: () => runEcho("grpc", { ...options, groups: 0 }),
  });
}
