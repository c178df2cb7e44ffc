// A separate module, so that `@dt/mq/internal` does not load `@dt/cluster`.
import type { Space } from "@dt/cluster/internal";

/** The reserve is this fraction of the file system, up to `MAX_RESERVED_BYTES`. */
const RESERVED_SHARE = 0.05;
const MAX_RESERVED_BYTES = 2 ** 30;

/** Returns the number of bytes to keep free on a file system. */
export function reservedBytes({ sizeBytes }: Pick<Space, "sizeBytes">): number {
  return Math.min(sizeBytes * RESERVED_SHARE, MAX_RESERVED_BYTES);
}
