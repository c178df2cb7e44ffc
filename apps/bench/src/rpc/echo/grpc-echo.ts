import type { HostPort } from "@dt/codec/internal";
import { grpc } from "../../peers/grpc.ts";
import type { EchoCaller } from "./echo-caller.ts";

function sameBytes(bytes: Buffer): Buffer {
  return bytes;
}

/** A unary method with raw byte messages, so neither side spends time on protobuf. */
export const GRPC_ECHO = {
  path: "/dt.bench.Echo/Echo",
  requestStream: false,
  responseStream: false,
  requestSerialize: sameBytes,
  requestDeserialize: sameBytes,
  responseSerialize: sameBytes,
  responseDeserialize: sameBytes,
} as const;

/** Calls a grpc-js echo server over one connection, with a promise and a deadline for each call. */
export function openGrpcCaller(address: HostPort, body: Buffer, timeoutMs: number): EchoCaller {
  const client = new grpc.Client(
    `${address.host}:${address.port}`,
    grpc.credentials.createInsecure(),
  );
  return {
    call: () =>
      new Promise<number>((resolve, reject) => {
        client.makeUnaryRequest<Buffer, Buffer>(
          GRPC_ECHO.path,
          sameBytes,
          sameBytes,
          body,
          { deadline: Date.now() + timeoutMs },
          (error, reply) => {
            if (error === null) {
              resolve(reply?.length ?? 0);
            } else {
              reject(error);
            }
          },
        );
      }),
    close: () => {
      client.close();
      return Promise.resolve();
    },
  };
}
