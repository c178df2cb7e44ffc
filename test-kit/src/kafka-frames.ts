import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { until } from "./until.ts";

/** A Kafka client that sends raw frames. */
export interface Frames {
  readonly socket: Socket;
  send(message: Buffer): void;
  /** Resolves with null if the peer has closed the connection. */
  next(): Promise<Buffer | null>;
}

/** Connects without TLS if `ca` is empty. */
export function openFrames(host: string, port: number, ca: string = ""): Frames {
  const socket = ca === "" ? connect({ host, port }) : connectTls({ host, port, ca });
  socket.on("error", () => {});
  let bytes = Buffer.alloc(0);
  let isOver = false;
  socket.on("data", (chunk: Buffer) => (bytes = Buffer.concat([bytes, chunk])));
  socket.on("close", () => (isOver = true));
  return {
    socket,
    send: (message) => {
      socket.write(Buffer.concat([int32(message.length), message]));
    },
    next: async () => {
      const { message } = await until("a response", () => {
        const end = bytes.length < 4 ? Infinity : 4 + bytes.readInt32BE(0);
        if (bytes.length >= end) {
          const found = bytes.subarray(4, end);
          bytes = bytes.subarray(end);
          return { message: found };
        }
        return isOver ? { message: null } : null;
      });
      return message;
    },
  };
}

/** Builds a request with the common header. */
export function request(key: number, version: number, ...body: readonly Buffer[]): Buffer {
  return Buffer.concat([int16(key), int16(version), int32(7), int16(-1), ...body]);
}

export function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export function text(value: string): Buffer {
  return Buffer.concat([int16(value.length), Buffer.from(value)]);
}

export function blob(value: Buffer): Buffer {
  return Buffer.concat([int32(value.length), value]);
}
