import { createServer } from "node:net";

/**
 * Below the ephemeral port ranges of Linux, macOS and Windows, so that no outgoing connection takes
 * a port between the check and its use.
 */
const FIRST_PORT = 10_000;
const LAST_PORT = 30_000;

/** Concurrent processes have adjacent pids, so their starting ports are spaced this far apart. */
const PORTS_PER_PROCESS = 67;

let cursor = FIRST_PORT + ((process.pid * PORTS_PER_PROCESS) % (LAST_PORT - FIRST_PORT));

/**
 * Finds free ports on 127.0.0.1 for test nodes that need each other's addresses before they listen.
 * A process does not return a port twice until it has used the whole range.
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = cursor;
    cursor = port < LAST_PORT ? port + 1 : FIRST_PORT;
    if (await isFree(port)) {
      ports.push(port);
    }
  }
  return ports;
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
