import { compareRounds, type Comparison } from "./comparison.ts";
import { runEcho, type EchoRunOptions } from "../rpc/echo/echo-run.ts";

export interface CompareGrpcOptions extends Omit<EchoRunOptions, "groups"> {
  /** Rounds of each side, in turn. */
  readonly rounds: number;
}

/**
 * The same echo against this project and against @grpc/grpc-js, in turn, each with a server and a client process of its
 * own. Messages of gRPC are plain bytes, so it pays for no protobuf.
 */
export function compareWithGrpc(options: CompareGrpcOptions): Promise<Comparison> {
  const { size, inFlight, seconds, rounds } = options;
  return compareRounds({
    workload: "echo",
    config: { size, inFlight, seconds, rounds, peer: "@grpc/grpc-js, one channel" },
    fsync: "none",
    rounds,
    ours: () => runEcho("rpc", { ...options, groups: 0 }),
    peer: () => runEcho("grpc", { ...options, groups: 0 }),
  });
}
