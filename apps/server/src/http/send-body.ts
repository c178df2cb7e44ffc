import { once } from "node:events";
import type { ServerResponse } from "node:http";
import type { RequestMemory } from "./request-memory.ts";

/** A large body is written in parts, so that the client's progress can be measured. */
const PART_BYTES = 128 << 10;
/** The changes that queue up behind a blocked event stream, and how soon they count in the budget. */
const BACKLOG_BYTES = 4 << 20;
const BACKLOG_AFTER_MS = 1000;

/** Sends a body with backpressure, and ends the response. Never rejects. */
export async function sendBody(
  response: ServerResponse,
  body: Uint8Array | AsyncIterable<string>,
  memory: RequestMemory,
  gone: AbortSignal,
): Promise<void> {
  try {
    if (body instanceof Uint8Array) {
      await write(response, body, memory, gone);
    } else {
      for await (const piece of body) {
        await writePiece(response, Buffer.from(piece), memory, gone);
      }
    }
    response.end();
  } catch {
    response.destroy(); // The client has disconnected.
  }
}

async function writePiece(
  response: ServerResponse,
  piece: Buffer,
  memory: RequestMemory,
  gone: AbortSignal,
): Promise<void> {
  memory.responses.resize(piece.length);
  const timer = setTimeout(() => memory.watches.resize(BACKLOG_BYTES), BACKLOG_AFTER_MS);
  try {
    await write(response, piece, memory, gone);
  } finally {
    clearTimeout(timer);
  }
  memory.responses.awaitClient(null);
  memory.responses.resize(0);
  memory.watches.resize(0);
}

async function write(
  response: ServerResponse,
  bytes: Uint8Array,
  memory: RequestMemory,
  gone: AbortSignal,
): Promise<void> {
  memory.responses.awaitClient(memory.disconnect);
  for (let at = 0; at < bytes.length; at += PART_BYTES) {
    const part = bytes.subarray(at, at + PART_BYTES);
    if (!response.write(part)) {
      await once(response, "drain", { signal: gone });
    }
    memory.responses.noteTransfer(part.length);
  }
}
