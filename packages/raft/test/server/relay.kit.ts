import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { onTestFinished } from "vitest";
import type { Endpoint } from "../../src/index.ts";

const SLICE_MS = 10;

/** A TCP proxy in front of a server. */
export class Relay {
  /** The target of new connections. If null, they get no response. */
  target: Endpoint | null;
  /** The number of accepted connections. */
  taken = 0;
  /** The bandwidth of each connection in each direction. */
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** The latency in each direction. */
  delayMs = 0;
  #sockets = new Set<Socket>();
  readonly #hanging = new Set<Socket>();

  readonly #server = createServer((near) => this.#take(near));

  private constructor(target: Endpoint | null) {
    this.target = target;
  }

  static async start({ host, port }: Endpoint, target: Endpoint | null): Promise<Relay> {
    const relay = new Relay(target);
    const server = relay.#server.listen(port, host);
    onTestFinished(() => {
      server.close();
      relay.hang();
      relay.#hanging.forEach((socket) => socket.destroy());
    });
    await once(server, "listening");
    return relay;
  }

  /** Resets the existing connections. Node can never exit after a reset of one that is shutting down. */
  reset(): void {
    this.#sockets.forEach((socket) =>
      socket.writable ? socket.resetAndDestroy() : socket.destroy(),
    );
    this.#sockets.clear();
  }

  /** Also refuses new connections. */
  close(): void {
    this.#server.close();
    this.reset();
  }

  /** Stops forwarding data and closes on the existing connections. */
  hang(): void {
    for (const socket of this.#sockets) {
      this.#hanging.add(socket.pause());
    }
    this.#sockets = new Set();
  }

  #take(near: Socket): void {
    this.taken++;
    this.#sockets.add(near.on("error", () => {}));
    if (this.target !== null) {
      const far = connect(this.target.port, this.target.host).on("error", () => {});
      this.#sockets.add(far);
      this.#pass(near, far);
      this.#pass(far, near);
    }
  }

  #pass(from: Socket, to: Socket): void {
    from.on("data", (chunk: Buffer) => {
      const send = (): void => void this.#send(from, to, chunk);
      return this.delayMs > 0 ? setTimeout(send, this.delayMs) : send();
    });
    from.on("close", () => {
      if (!this.#hanging.has(from)) {
        to.destroy();
      }
    });
  }

  async #send(from: Socket, to: Socket, chunk: Buffer): Promise<void> {
    from.pause();
    for (let at = 0; at < chunk.length && !this.#hanging.has(from);) {
      const end = at + Math.max(1, (this.bytesPerSecond * SLICE_MS) / 1000);
      const isThrough = to.write(chunk.subarray(at, end));
      at = end;
      if (this.bytesPerSecond !== Number.POSITIVE_INFINITY) {
        await delay(SLICE_MS);
      } else if (!isThrough) {
        await untilDrained(to);
      }
    }
    if (!this.#hanging.has(from)) {
      from.resume();
    }
  }
}

/** Also resolves when the socket closes. */
function untilDrained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      socket.off("drain", end).off("close", end);
      resolve();
    };
    socket.on("drain", end).on("close", end);
  });
}
