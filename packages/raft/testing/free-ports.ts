import { createSocket, type Socket } from "node:dgram";
import { createServer } from "node:net";

/**
 * The range is below the ephemeral ports of Linux, macOS and Windows, so that no outgoing connection
 * takes a port between the check and its use.
 */
const FIRST_PORT = 10_000;
const BLOCK_PORTS = 100;
/** `dt dev` also listens 100 above each node's port, so a gap follows each block. */
const BLOCK_DISTANCE = 200;
const BLOCKS = 50;
/** Older blocks are released, so that one process cannot reserve the whole range. */
const RESERVED_BLOCKS = 4;

/** A process reserves a block by binding its first port for UDP. The system releases it when the process exits. */
const reservations: Socket[] = [];
let block = process.pid % BLOCKS;
let cursor = 0;
let blockEnd = 0;
let previousCall: Promise<unknown> = Promise.resolve();

/**
 * Finds free ports on 127.0.0.1 for test nodes that need each other's addresses before they listen.
 * A process does not return a port twice until it has used the whole range. Other processes do not
 * get its recent ports, so a node can stop and restart on the same port.
 */
export function freePorts(count: number): Promise<number[]> {
  const find = (): Promise<number[]> => findPorts(count);
  const ports = previousCall.then(find, find);
  previousCall = ports;
  return ports;
}

async function findPorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    // The ports of one call share a block if they fit, which keeps them consecutive.
    if (cursor + (ports.length === 0 ? count : 1) > blockEnd) {
      await reserveNextBlock();
    }
    const port = cursor++;
    if (await isFree(port)) {
      ports.push(port);
    }
  }
  return ports;
}

/** If no block can be reserved, such as where UDP is forbidden, the next one is used without a reservation. */
async function reserveNextBlock(): Promise<void> {
  for (let attempt = 0; attempt <= BLOCKS; attempt++) {
    block = (block + 1) % BLOCKS;
    cursor = FIRST_PORT + block * BLOCK_DISTANCE;
    blockEnd = cursor + BLOCK_PORTS;
    const reservation = await bindUdp(cursor);
    if (reservation !== null) {
      if (reservations.push(reservation) > RESERVED_BLOCKS) {
        reservations.shift()?.close();
      }
      return;
    }
  }
}

function bindUdp(port: number): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    socket.once("error", () => socket.close(() => resolve(null)));
    socket.bind({ address: "127.0.0.1", port, exclusive: true }, () => resolve(socket.unref()));
  });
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
