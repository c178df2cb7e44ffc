// `node:net`: ordered delivery, split chunks, retransmission, backpressure and resets.
import type { LookupAddress } from "node:dns";
import { EventEmitter } from "node:events";
import { isIP, isIPv4, isIPv6, type LookupFunction } from "node:net";
import { Duplex } from "node:stream";
import { current } from "../runtime/context.ts";
import { systemError } from "../runtime/system-error.ts";
import type { Host } from "../runtime/host.ts";
import type { SimProcess } from "../runtime/sim-process.ts";
import { lookup } from "./names.ts";

type Kind = "syn" | "accept" | "data" | "fin";
type Target = { host?: string; port?: number; path?: string; lookup?: LookupFunction };

const NOTHING = Buffer.alloc(0);
const PACKET_BYTES = 16 << 10;
/** The size of the kernel's buffers, for each direction. */
const BUFFER_BYTES = 256 << 10;
/** Linux doubles these delays after each loss. */
const RETRY_MS = 200;
const SYN_RETRY_MS = 1000;
const LONGEST_RETRY_MS = 120_000;

class Socket extends Duplex {
  connecting = false;
  bytesRead = 0;
  remoteAddress = "";
  remotePort = 0;
  readonly localPort: number;
  readonly #owner: SimProcess;
  readonly #boot: number;
  readonly #outbox: { kind: Kind; bytes: Buffer; dueMs: number }[] = [];
  #remote: Host;
  #listenerKey: unknown = null;
  #peer: Socket | null = null;
  #isReleased = false;
  #unsentBytes = 0;
  /** Has arrived while the process is paused. */
  #waitingBytes = 0;
  #onDrained: (() => void) | null = null;

  constructor(owner: SimProcess) {
    super({ allowHalfOpen: false });
    this.#owner = owner;
    this.#remote = owner.host;
    this.#boot = owner.host.boots;
    this.localPort = 10_000 + (owner.world.nextId() % 50_000);
    owner.sockets.add(this);
  }

  connect({ host = "", port = 0, path, lookup: resolve = lookup }: Target): this {
    this.connecting = true;
    this.remotePort = port;
    this.#listenerKey = path === undefined ? port : this.#remote.disk.find(path);
    const dial = (address: string | undefined): void => {
      const remote = this.#owner.world.network.hosts.find((each) => each.address === address);
      if (remote === undefined) {
        this.fail("EHOSTUNREACH");
      } else {
        this.#remote = remote as Host;
        this.remoteAddress = remote.address;
        this.#send("syn");
      }
    };
    if (path !== undefined || isIP(host) !== 0) {
      dial(path === undefined ? host : this.#remote.address);
    } else {
      resolve(host, { all: true }, (error, found) =>
        error ? this.destroy(error) : dial((found as LookupAddress[])[0]?.address),
      );
    }
    return this;
  }

  readonly setNoDelay = (): this => this;
  readonly setKeepAlive = this.setNoDelay;
  readonly ref = this.setNoDelay;
  readonly unref = this.setNoDelay;

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  /** The kernel closes the socket, and still sends what was written. */
  release(): void {
    this.#isReleased = true;
    this.#owner.sockets.delete(this);
    if (this.#peer !== null && !this.writableFinished) {
      this.#send("fin");
    }
  }

  fail(code: string): void {
    const { world, host } = this.#owner;
    const { delayMs, maxPacketBytes } = world.network.link(this.#remote, host);
    if (maxPacketBytes >= 0) {
      this.#owner.after(delayMs + world.network.latencyMs(), () =>
        this.destroy(systemError(code, this.remoteAddress)),
      );
    } else if (!this.#isReleased) {
      world.after(SYN_RETRY_MS, () => this.fail(code));
    }
  }

  override _read(): void {}

  override _write(chunk: Buffer, encoding: string, done: () => void): void {
    if (this.connecting) {
      this.once("connect", () => this._write(chunk, encoding, done));
      return;
    }
    const { random } = this.#owner.world.network;
    for (let at = 0; at < chunk.length;) {
      const length = random.chance(0.02)
        ? random.int(1, Math.min(chunk.length, PACKET_BYTES))
        : PACKET_BYTES;
      this.#send("data", Buffer.from(chunk.subarray(at, (at += length))));
    }
    this.#owner.onSend?.();
    if (this.#unsentBytes > BUFFER_BYTES) {
      this.#onDrained = done;
    } else {
      done();
    }
  }

  override _final(done: () => void): void {
    if (this.connecting) {
      this.once("connect", () => this._final(done));
    } else {
      this.#send("fin");
      done();
    }
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    this.release();
    this.#owner.after(0.05, () => done(error));
  }

  #send(kind: Kind, bytes: Buffer = NOTHING): void {
    const { world, host } = this.#owner;
    const dueMs =
      world.nowMs + world.network.latencyMs() + world.network.link(host, this.#remote).delayMs;
    this.#unsentBytes += bytes.length;
    const last = this.#outbox.length > 1 ? this.#outbox.at(-1) : undefined;
    const fits =
      last?.kind === "data" && kind === "data" && last.bytes.length + bytes.length <= PACKET_BYTES;
    if (fits && world.network.link(host, this.#remote).bytesPerMs < Infinity) {
      // As in TCP, small writes that wait for the link share a packet.
      Object.assign(last, { bytes: Buffer.concat([last.bytes, bytes]), dueMs });
    } else if (this.#outbox.push({ kind, bytes, dueMs }) === 1) {
      this.#schedule();
    }
  }

  /** Each socket queues one packet at a time, so sockets share a limited link. */
  #schedule(): void {
    const { world, host } = this.#owner;
    const [packet] = this.#outbox;
    if (packet !== undefined) {
      const sendMs = packet.bytes.length / world.network.link(host, this.#remote).bytesPerMs;
      host.linkFreeMs = Math.max(host.linkFreeMs, world.nowMs) + sendMs;
      world.queue.at(Math.max(packet.dueMs, sendMs > 0 ? host.linkFreeMs : 0), () =>
        this.#transmit(packet.kind, packet.bytes, packet.kind === "syn" ? SYN_RETRY_MS : RETRY_MS),
      );
    }
  }

  #transmit(kind: Kind, bytes: Buffer, retryMs: number): void {
    const { world, host } = this.#owner;
    if (
      host.boots !== this.#boot ||
      (this.#isReleased && (kind === "syn" || retryMs === LONGEST_RETRY_MS))
    ) {
      return;
    }
    const peer = this.#peer === null || this.#peer.#isReleased ? null : this.#peer;
    const isLost =
      !this.#remote.hasPower ||
      bytes.length > world.network.link(host, this.#remote).maxPacketBytes;
    if (isLost || (peer !== null && peer.readableLength + peer.#waitingBytes > BUFFER_BYTES)) {
      world.after(retryMs, () =>
        this.#transmit(kind, bytes, isLost ? Math.min(2 * retryMs, LONGEST_RETRY_MS) : RETRY_MS),
      );
      return;
    }
    this.#outbox.shift();
    this.#schedule();
    this.#unsentBytes -= bytes.length;
    if (this.#onDrained !== null && this.#unsentBytes <= BUFFER_BYTES) {
      this.#owner.after(0, this.#onDrained);
      this.#onDrained = null;
    }
    if (kind === "syn") {
      this.#accept();
    } else if (peer !== null) {
      peer.#waitingBytes += bytes.length;
      peer.#owner.deliver(() => peer.#receive(kind, bytes));
    } else {
      this.fail("ECONNRESET");
    }
  }

  #accept(): void {
    const server = this.#remote.listeners.get(this.#listenerKey) as Server | undefined;
    if (server?.owner.isAlive !== true) {
      this.fail("ECONNREFUSED");
      return;
    }
    const peer = new Socket(server.owner);
    this.#peer = peer;
    peer.#peer = this;
    peer.#remote = this.#owner.host;
    peer.remoteAddress = this.#owner.host.address;
    peer.remotePort = this.localPort;
    peer.#send("accept");
    server.owner.deliver(() =>
      server.listening ? server.emit("connection", peer) : peer.destroy(),
    );
  }

  #receive(kind: Kind, bytes: Buffer): void {
    this.#waitingBytes -= bytes.length;
    if (this.destroyed) {
      return;
    }
    if (kind === "accept") {
      this.connecting = false;
      this.emit("connect");
    } else if (kind === "fin") {
      this.push(null);
      this.read(0);
    } else {
      this.#owner.world.record(bytes);
      this.bytesRead += bytes.length;
      this.push(bytes);
    }
  }
}

class Server extends EventEmitter {
  readonly owner: SimProcess = current();
  listening = false;
  #key: unknown = null;

  listen({ port, path }: Target, done: () => void): void {
    const { listeners, disk } = this.owner.host;
    this.#key = path === undefined ? port : disk.create(path);
    if ((listeners.get(this.#key) as Server | undefined)?.owner.isAlive === true) {
      this.owner.after(0, () => this.emit("error", systemError("EADDRINUSE", String(port))));
    } else {
      listeners.set(this.#key, this);
      this.listening = true;
      this.owner.after(0, done);
    }
  }

  address(): object {
    return { address: this.owner.host.address, port: this.#key };
  }

  unref(): void {}

  close(done: () => void): void {
    if (this.listening) {
      this.listening = false;
      this.owner.host.listeners.delete(this.#key);
    }
    this.owner.after(0, done);
  }
}

export const NET: object = {
  isIP,
  isIPv4,
  isIPv6,
  // @dt/rpc looks for Node's internals in an unconnected socket, and otherwise uses "data" events.
  Socket: Duplex,
  connect: (target: string | Target, onConnect: () => void = () => {}) =>
    new Socket(current())
      .connect(typeof target === "string" ? { path: target } : target)
      .once("connect", onConnect),
  createServer: (_options?: object, onSocket: () => void = () => {}) =>
    new Server().on("connection", onSocket),
};
