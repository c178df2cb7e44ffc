// Hot path: per chunk. Bench: bench/echo.bench.ts. No closures, no promises.
import { Socket } from "node:net";
import { TLSSocket } from "node:tls";

/** Enough for one turn's frames on a quiet connection, and for a TLS record, which is the most that TLS delivers at a time. */
const FIRST_BYTES = 16 * 1024;
/** The most that Node reads at a time. */
const MAX_BYTES = 64 * 1024;

type Take = (bytes: Buffer, length: number) => void;

/** The internal socket properties behind `onread` of node:net. That option is not available for accepted sockets. */
interface ReadSlots {
  readonly memory: symbol;
  readonly next: symbol;
  readonly take: symbol;
}

interface Handle {
  useUserBuffer(memory: Buffer): void;
}

/** Whether the last chunk is still referenced. */
let isKept = false;

/** Prevents the current read buffer from being reused, because an async consumer still needs it. */
export function keepReadBytes(): void {
  isKept = true;
}

export function areReadBytesKept(): boolean {
  return isKept;
}

/**
 * Makes a socket read into a reused buffer. By default Node allocates one per chunk, which costs a
 * server a tenth of its time. `take` receives the buffer and the length read. The bytes are valid
 * until it returns, unless it calls `keepReadBytes`.
 *
 * Returns false if this Node version does not support it. Chunks then arrive as "data" events, as
 * already buffered ones always do.
 */
export function readIntoMemory(socket: Socket, take: Take): boolean {
  const handle = (socket as unknown as { _handle: Partial<Handle> | null })._handle;
  if (SLOTS === null || typeof handle?.useUserBuffer !== "function") {
    return false;
  }
  let memory = Buffer.allocUnsafeSlow(FIRST_BYTES);
  const maxBytes = socket instanceof TLSSocket ? FIRST_BYTES : MAX_BYTES;
  let isFull = false;
  const slots = socket as unknown as Record<symbol, unknown>;
  slots[SLOTS.memory] = memory;
  slots[SLOTS.take] = (length: number, bytes: Buffer): void => {
    isFull = length === bytes.length;
    take(bytes, length);
  };
  slots[SLOTS.next] = (): Buffer | null => {
    const isTooSmall = isFull && memory.length < maxBytes;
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

/** Finds the properties in this Node version, or returns null. */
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
