// Compares a pooled slab with a newly allocated one.
import { SlabPool } from "@dt/codec";
import { measureLoop, print, printEnvironment } from "@dt/test-kit";

printEnvironment();
print("slabs of 64 KiB, first and last page touched");
function touch(slab: Buffer): number {
  slab[0] = 1;
  slab[slab.length - 1] = 1;
  return slab.length;
}
for (const debug of [false, true]) {
  const pool = new SlabPool({ debug });
  measureLoop(`acquire and release, debug ${debug}`, (count) => {
    let sum = 0;
    for (let at = 0; at < count; at++) {
      const slab = pool.acquire();
      sum += touch(slab);
      pool.release(slab);
    }
    return sum;
  });
}
measureLoop("Buffer.allocUnsafeSlow", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += touch(Buffer.allocUnsafeSlow(65_536));
  }
  return sum;
});
