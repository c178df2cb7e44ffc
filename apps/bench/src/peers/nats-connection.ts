// Hot path: per message of the peer.
import { once } from "node:events";
import { connect, type Socket } from "node:net";

const LINE_END = 13;
const NOTHING: Buffer = Buffer.alloc(0);

/** Receives a message. Its payload is buf[start, end), which is valid until the call returns. */
export type OnMessage = (
  subject: string,
  reply: string,
  buf: Buffer,
  start: number,
  end: number,
) => void;

/** A minimal NATS client. It allocates no object per message, so that the client does not limit the peer's results. */
export class NatsConnection {
  readonly #socket: Socket;
  #rest: Buffer = NOTHING;
  #onMessage: OnMessage = () => {};
  #onPong: () => void = () => {};
  #nextSubscription = 1;

  static async open(port: number): Promise<NatsConnection> {
    const socket = connect({ host: "127.0.0.1", port, noDelay: true });
    await once(socket, "connect");
    const connection = new NatsConnection(socket);
    connection.write('CONNECT {"verbose":false,"pedantic":false,"headers":true}\r\n');
    await connection.#ping();
    return connection;
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    // Callers that wait for a response detect the failure.
    socket.on("error", () => {});
  }

  /** One listener gets the messages of all subscriptions. */
  subscribe(subject: string, onMessage: OnMessage): void {
    this.#onMessage = onMessage;
    this.write(`SUB ${subject} ${this.#nextSubscription++}\r\n`);
  }

  write(bytes: Uint8Array | string): void {
    this.#socket.write(bytes);
  }

  close(): void {
    this.#socket.destroy();
  }

  #ping(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onPong = resolve;
      this.#socket.once("close", () =>
        reject(new Error("the NATS server has closed the connection")),
      );
      this.write("PING\r\n");
    });
  }

  #read(chunk: Buffer): void {
    const buf = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    for (;;) {
      const lineEnd = buf.indexOf(LINE_END, at);
      if (lineEnd < 0 || lineEnd + 1 >= buf.length) {
        break;
      }
      const next = this.#readLine(buf, at, lineEnd);
      if (next < 0) {
        break;
      }
      at = next;
    }
    this.#rest = at === buf.length ? NOTHING : buf.subarray(at);
  }

  /** Returns the start of the next line, or -1 if the payload is incomplete. */
  #readLine(buf: Buffer, at: number, lineEnd: number): number {
    const words = buf.toString("latin1", at, lineEnd).split(" ");
    const [kind, subject = ""] = words;
    const payload = lineEnd + 2;
    if (kind === "PING") {
      this.write("PONG\r\n");
    } else if (kind === "PONG") {
      this.#onPong();
    } else if (kind === "MSG" || kind === "HMSG") {
      const end = payload + Number(words.at(-1));
      if (end + 2 > buf.length) {
        return -1;
      }
      // HMSG has the header length before the total length.
      const hasReply = words.length === (kind === "MSG" ? 5 : 6);
      this.#onMessage(subject, hasReply ? (words[3] ?? "") : "", buf, payload, end);
      return end + 2;
    }
    return payload;
  }
}
