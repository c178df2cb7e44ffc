// Hot path: per call.
import { Agent, request } from "node:http";
import { connect, type ClientHttp2Session } from "node:http2";

export interface EtcdCaller {
  call(): Promise<void>;
  close(): void;
}

/**
 * Repeats one gRPC call over a few connections. It implements only the minimum, because a client
 * library would be slower.
 */
export class GrpcCaller implements EtcdCaller {
  readonly #sessions: readonly ClientHttp2Session[];
  readonly #path: string;
  readonly #frame: Buffer;
  #next = 0;

  constructor(address: string, connections: number, path: string, message: Buffer) {
    this.#sessions = Array.from({ length: connections }, () => connect(`http://${address}`));
    this.#path = path;
    this.#frame = Buffer.concat([Buffer.alloc(5), message]);
    this.#frame.writeUInt32BE(message.length, 1);
  }

  readonly call = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const session = this.#sessions[this.#next++ % this.#sessions.length];
      if (session === undefined) {
        throw new Error("there is no connection");
      }
      const stream = session.request({
        ":method": "POST",
        ":path": this.#path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      let status: unknown;
      stream
        .on("response", (headers) => (status = headers["grpc-status"]))
        .on("trailers", (trailers) => (status = trailers["grpc-status"]))
        .on("error", reject)
        .on("close", () =>
          status === "0" ? resolve() : reject(new Error(`status ${String(status)}`)),
        )
        .resume();
      stream.end(this.#frame);
    });

  close(): void {
    this.#sessions.forEach((session) => session.destroy());
  }
}

/** Repeats one JSON call. Each call in flight has its own connection. */
export class JsonCaller implements EtcdCaller {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #url: string;
  readonly #body: string;

  constructor(address: string, path: string, message: object) {
    this.#url = `http://${address}${path}`;
    this.#body = JSON.stringify(message);
  }

  readonly call = (): Promise<void> =>
    new Promise((resolve, reject) => {
      request(this.#url, { method: "POST", agent: this.#agent }, (response) => {
        response
          .on("error", reject)
          .on("end", () =>
            response.statusCode === 200
              ? resolve()
              : reject(new Error(`status ${response.statusCode}`)),
          )
          .resume();
      })
        .on("error", reject)
        .end(this.#body);
    });

  close(): void {
    this.#agent.destroy();
  }
}
