// Hot path: per chunk. Bench: bench/echo.bench.ts. No closures, no promises.
import { Socket } from "node:net";

/** Enough for a turn's frames of a connection that has little to say. */
const FIRST_BYTES = 16 * 1024;
/** What Node reads at once. */
const MAX_BYTES = 64 * 1024;

type Take = (bytes: Buffer, length: number) => void;

/** What `onread` of node:net sets on a socket; there is no way to set it on one that a server has accepted. */
interface ReadSlots {
  readonly memory: symbol;
  readonly next: symbol;
  readonly take: symbol;
}

interface Handle {
  useUserBuffer(memory: Buffer): void;
}

/** Somebody holds on to what was read last. */
let isKept = false;

/** The bytes that are being handed out stay as they are: what reads them takes its time. */
export function keepReadBytes(): void {
  isKept = true;
}

export function areReadBytesKept(): boolean {
  return isKept;
}

/**
 * Lets a socket read into one piece of memory again and again. By itself Node takes new memory for each chunk, and
 * clearing and collecting that costs a server a tenth of its time. `take` gets what has arrived at the start of the
 * memory, valid until it returns unless `keepReadBytes` is called meanwhile. False when this Node has no such way:
 * the chunks come as "data", as those do that the socket holds already.
 */
export function readIntoMemory(socket: Socket, take: Take): boolean {
  const handle = (socket as unknown as { _handle: Partial<Handle> | null })._handle;
  if (SLOTS === null || typeof handle?.useUserBuffer !== "function") {
    return false;
  }
  let memory = Buffer.allocUnsafeSlow(FIRST_BYTES);
  let isFull = false;
  const slots = socket as unknown as Record<symbol, unknown>;
  slots[SLOTS.memory] = memory;
  slots[SLOTS.take] = (length: number, bytes: Buffer): void => {
    isFull = length === bytes.length;
    take(bytes, length);
  };
  slots[SLOTS.next] = (): Buffer | null => {
    const isTooSmall = isFull && memory.length < MAX_BYTES;
    if (!isKept && !isTooSmall) {
      return null;
    }
    isKept = false;
    memory = Buffer.allocUnsafeSlow(isTooSmall ? MAX_BYTES : memory.length);
    return memory;
  };
  handle.useUserBuffer(memory);
  return true;
}

/** Where a socket of this Node has them; null when it has them elsewhere. */
function findSlots(): ReadSlots | null {
  const buffer = (): Buffer => Buffer.alloc(0);
  const callback = (): boolean => true;
  const socket = new Socket({ onread: { buffer, callback } } as object);
  const slots = socket as unknown as Record<symbol, unknown>;
  const names = Object.getOwnPropertySymbols(socket);
  const next = names.find((name) => slots[name] === buffer);
  const take = names.find((name) => slots[name] === callback);
  const memory = names.find((name) => name.description === "kBuffer");
  socket.destroy();
  return next === undefined || take === undefined || memory === undefined
    ? null
    : { memory, next, take };
}

const SLOTS: ReadSlots | null = findSlots();
