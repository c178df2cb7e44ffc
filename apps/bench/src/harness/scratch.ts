import { mkdtempDisposableSync } from "node:fs";
import { join } from "node:path";

export type Scratch = ReturnType<typeof mkdtempDisposableSync>;

/** Creates a temporary directory in `parent`. `remove()` and `using` delete it with its contents. */
export function createScratch(parent: string, name: string = "bench"): Scratch {
  return mkdtempDisposableSync(join(parent, `dt-${name}-`));
}
