import { HttpError } from "./http-error.ts";
import type { Query } from "./route.ts";

/** A body is reserved only once more than this has arrived, so announcing a large one holds nothing. */
const UNRESERVED_BYTES = 64 << 10;
/** A body exists as bytes, as parsed values, and as the request to the cluster. */
const COPIES = 3;

/**
 * Reads the whole body within the memory budget. Throws `tooLarge()` if it exceeds `maxBytes`, or DT_HTTP_BUSY, and
 * then discards the body.
 */
export async function readBody(
  { request, memory }: Pick<Query, "request" | "memory">,
  maxBytes: number,
  tooLarge: () => Error,
): Promise<Buffer> {
  const encoding = request.headers["content-encoding"] ?? "identity";
  if (encoding !== "identity") {
    throw new HttpError("DT_HTTP_ENCODING", `the content encoding ${encoding} is not supported`);
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  const announced = request.headers["content-length"];
  const expectedBytes = announced === undefined ? maxBytes : Number(announced);
  if (expectedBytes > maxBytes) {
    throw tooLarge();
  }
  try {
    const body = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
    for await (const chunk of body) {
      const wasSmall = bytes <= UNRESERVED_BYTES;
      bytes += chunk.length;
      if (bytes > maxBytes) {
        throw tooLarge();
      }
      if (wasSmall && bytes > UNRESERVED_BYTES) {
        await memory.reserve("requests", COPIES * expectedBytes);
        memory.requests.awaitClient(memory.disconnect);
      }
      memory.requests.noteTransfer(COPIES * chunk.length);
      chunks.push(chunk);
    }
  } finally {
    memory.requests.awaitClient(null);
    // Drain any rest, so that the client can read the response.
    request.resume();
  }
  memory.requests.resize(COPIES * bytes);
  return Buffer.concat(chunks, bytes);
}
