// Hot path: per batch.
import { once } from "node:events";
import { connect, type Socket } from "node:net";

const PRODUCE = 0;
const VERSION = 7;
/** Size of the length prefix, where the offset of a response's error code starts. */
const ERROR_AT = 4;

interface Waiting {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Repeatedly sends one batch to the first partition of a topic, with the minimum of Kafka's protocol. */
export class KafkaProducer {
  readonly #socket: Socket;
  readonly #head: Buffer;
  readonly #batch: Buffer;
  readonly #errorAt: number;
  #rest: Buffer = Buffer.alloc(0);
  /** In response order. */
  readonly #waiting: Waiting[] = [];

  static async open(port: number, topic: string, batch: Buffer): Promise<KafkaProducer> {
    const socket = connect({ host: "127.0.0.1", port, noDelay: true });
    await once(socket, "connect");
    return new KafkaProducer(socket, topic, batch);
  }

  private constructor(socket: Socket, topic: string, batch: Buffer) {
    this.#socket = socket;
    this.#head = headOf(topic, batch.length);
    this.#batch = batch;
    // Length, correlation, count, topic, count, index.
    this.#errorAt = ERROR_AT + 4 + 4 + 2 + topic.length + 4 + 4;
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    socket.on("error", () => {});
    socket.on("close", () => {
      this.#waiting.splice(0).forEach(({ reject }) => reject(new Error("the connection closed")));
    });
  }

  readonly send = (): Promise<void> =>
    new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#socket.cork();
      this.#socket.write(this.#head);
      this.#socket.write(this.#batch);
      this.#socket.uncork();
    });

  close(): void {
    this.#socket.destroy();
  }

  #read(chunk: Buffer): void {
    let buf = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (buf.length >= 4 && buf.length >= 4 + buf.readInt32BE(0)) {
      const code = buf.readInt16BE(this.#errorAt);
      const waiting = this.#waiting.shift();
      if (code === 0) {
        waiting?.resolve();
      } else {
        waiting?.reject(new Error(`error ${code}`));
      }
      buf = buf.subarray(4 + buf.readInt32BE(0));
    }
    this.#rest = buf;
  }
}

/** Encodes the part of a request that precedes the batch. */
function headOf(topic: string, batchBytes: number): Buffer {
  const parts = [
    int16(PRODUCE),
    int16(VERSION),
    int32(0), // correlation
    int16(-1), // client id
    int16(-1), // transactional id
    int16(-1), // acks=all
    int32(30_000),
    int32(1),
    int16(topic.length),
    Buffer.from(topic),
    int32(1),
    int32(0),
    int32(batchBytes),
  ];
  const head = Buffer.concat(parts);
  return Buffer.concat([int32(head.length + batchBytes), head]);
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
