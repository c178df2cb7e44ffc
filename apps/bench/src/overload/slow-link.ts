import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { HOST } from "./capped-cluster.ts";

export interface Stall {
  readonly direction: "request" | "response";
  /** Each connection stalls once, after this many bytes in that direction. */
  readonly afterBytes: number;
  readonly ms: number;
}

/** Calls `use` with the port of a TCP relay to `port`. Through the relay, any client behaves like a stalled one. */
export async function withSlowLink(
  port: number,
  stall: Stall,
  use: (relayPort: number) => Promise<unknown>,
): Promise<void> {
  const sockets: Socket[] = [];
  const relay = createServer((client) => {
    const server = connect({ host: HOST, port });
    sockets.push(client, server);
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      // The client reports the failure of either connection as its result.
      from.on("error", () => to.destroy()).pipe(to);
    }
    const [from, to] = stall.direction === "request" ? [client, server] : [server, client];
    from.on("data", function stallOnce() {
      if (from.bytesRead >= stall.afterBytes) {
        from.off("data", stallOnce).unpipe(to).pause();
        setTimeout(() => from.pipe(to), stall.ms);
      }
    });
  });
  await once(relay.listen(0, HOST), "listening");
  try {
    await use((relay.address() as AddressInfo).port);
  } finally {
    relay.close();
    sockets.forEach((socket) => socket.destroy());
  }
}
