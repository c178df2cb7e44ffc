// The server process of `dt bench compare grpc`. It echoes each call, using @grpc/grpc-js with default settings.
import { announce } from "../../harness/announce.ts";
import { grpc } from "../../peers/grpc.ts";
import { GRPC_ECHO } from "./grpc-echo.ts";

const server = new grpc.Server();
server.addService(
  { echo: GRPC_ECHO },
  {
    echo: (
      call: { readonly request: Buffer },
      done: (error: null, reply: Buffer) => void,
    ): void => {
      done(null, call.request);
    },
  },
);
server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
  if (error !== null) {
    throw error;
  }
  announce({ host: "127.0.0.1", port });
});
