import { spawnSync, type ChildProcess } from "node:child_process";
import { freePorts } from "@dt/raft/testing/internal";
import { PeerServers } from "./peer-servers.ts";

export const REDIS_PROGRAM = "redis-server";

const READY_TIMEOUT_MS = 30_000;
const READY_LINE = "Ready to accept connections";

export function redisMissing(program: string): string {
  return `${program} is not installed or is not a Redis server. On Debian: apt-get install redis-server, or set its path with --redis-server`;
}

/** Returns null if the program is missing or is not Redis. */
export function redisVersion(program: string): string | null {
  if (program === "") {
    return null;
  }
  const { status, stdout } = spawnSync(program, ["--version"], { encoding: "utf8" });
  return status === 0 ? (/^Redis server v=(\S+)/u.exec(stdout)?.[1] ?? null) : null;
}

/** A Redis server on loopback with a temporary directory. It syncs every write before responding. */
export class RedisTarget extends PeerServers {
  port = 0;
  readonly #connections: RedisConnection[] = [];

  static open(program: string, connections: number, directory: string): Promise<RedisTarget> {
    const target = new RedisTarget(directory, "redis");
    return target.started(target.#start(program, connections));
  }

  /** Each slot always uses the same connection. */
  connectionOf(slot: number): RedisConnection {
    const connection = this.#connections[slot % this.#connections.length];
    if (connection === undefined) {
      throw new Error("no connection to Redis");
    }
    return connection;
  }

  protected override disconnect(): void {
    for (const connection of this.#connections) {
      connection.close();
    }
  }

  async #start(program: string, connections: number): Promise<void> {
    const [port = 0] = await freePorts(1);
    this.port = port;
    const args = [
      ["--bind", "127.0.0.1"],
      ["--port", String(port)],
      ["--dir", this.scratch.path],
      ["--appendonly", "yes"],
      ["--appendfsync", "always"],
      ["--save", ""],
      // Disable AOF rewrites, which include an RDB save and would run every 64 MiB.
      ["--auto-aof-rewrite-percentage", "0"],
    ];
    await untilReady(this.spawn(program, args, "pipe"));
    for (let i = 0; i < connections; i++) {
      this.#connections.push(await connectToRedis(port));
    }
  }
}

/** Waits for the server's log line, because an open port could belong to another program. */
function untilReady(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = "";
    const fail = (cause?: Error): void => {
      clearTimeout(timer);
      const reason = cause?.message ?? log.trim();
      reject(new Error(`redis-server did not become ready: ${reason}`, { cause }));
    };
    const timer = setTimeout(fail, READY_TIMEOUT_MS);
    const read = (chunk: Buffer): void => {
      log += chunk.toString();
      if (log.includes(READY_LINE)) {
        clearTimeout(timer);
        resolve();
      }
    };
    child.stdout?.on("data", read);
    child.stderr?.on("data", read);
    child.once("error", fail);
    child.once("close", () => fail());
  });
}

/** A connection to Redis that pipelines the calls of one turn of the event loop. */
interface RedisConnection {
  set(key: string, value: Buffer): Promise<unknown>;
  get(key: string): Promise<Buffer | null>;
  close(): void;
}

/**
 * Connects to a loopback port with @redis/client. With 2,000 calls in flight, it has about twice the
 * throughput of ioredis with auto-pipelining, at less than half the CPU time per call.
 *
 * It is a development dependency and is loaded only here. An installed dt includes it in its bundle.
 */
async function connectToRedis(port: number): Promise<RedisConnection> {
  const { createClient, RESP_TYPES } = await import("@redis/client");
  const client = createClient({
    socket: { host: "127.0.0.1", port, reconnectStrategy: false },
    RESP: 2,
    // Keep values as bytes, and avoid the cost of a deadline per call.
    commandOptions: { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer }, timeout: 0 },
  });
  client.on("error", () => {
    // Pending calls are rejected with the error.
  });
  await client.connect();
  // `sendCommand` costs less than the client's `set` and `get`.
  return {
    set: (key, value) => client.sendCommand(["SET", key, value]),
    get: (key) => client.sendCommand<Buffer | null>(["GET", key]),
    close: () => {
      if (client.isOpen) {
        client.destroy();
      }
    },
  };
}
