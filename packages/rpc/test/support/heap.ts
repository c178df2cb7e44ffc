import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** The heap and buffer bytes in use after garbage collection. */
export async function usedBytes(): Promise<number> {
  // Each collection frees what a finalizer or the event loop still held during the previous one.
  for (let round = 0; round < 4; round++) {
    collectGarbage();
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
