// Hot path: per operation of the peer in `dt bench compare redis`.

/** A connection to Redis that pipelines the calls of one turn of the event loop. */
export interface RedisConnection {
  set(key: string, value: Buffer): Promise<unknown>;
  get(key: string): Promise<Buffer | null>;
  close(): void;
}

/**
 * Connects to a port of loopback. The client is @redis/client: with 2,000 calls under way it makes about twice as many a
 * second as ioredis with auto-pipelining, in less than half of the processor time for each.
 *
 * It is a development dependency, and loaded only here. An installed dt has it in its bundle.
 */
export async function connectToRedis(port: number): Promise<RedisConnection> {
  const { createClient, RESP_TYPES } = await import("@redis/client");
  const client = createClient({
    socket: { host: "127.0.0.1", port, reconnectStrategy: false },
    RESP: 2,
    // Values stay bytes, and no call pays for a deadline.
    commandOptions: { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer }, timeout: 0 },
  });
  client.on("error", () => {
    // The calls that wait fail with it.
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
