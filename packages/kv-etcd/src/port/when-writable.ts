import type { Writable } from "node:stream";

/** Resolves when the stream drains or closes. */
export function whenWritable(stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const settle = (): void => {
      stream.off("drain", settle);
      stream.off("close", settle);
      resolve();
    };
    if (stream.destroyed) {
      resolve();
    } else {
      stream.on("drain", settle);
      stream.on("close", settle);
    }
  });
}
