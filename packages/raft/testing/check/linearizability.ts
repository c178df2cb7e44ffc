/** One operation on one register, as observed by its client. */
export interface RegisterOperation {
  readonly kind: "write" | "read";
  readonly key: number;
  /** The value written or read. Writes to a key have distinct values, and 0 is the initial value. */
  readonly value: number;
  readonly startMs: number;
  /** Infinity for a write with an unknown outcome, which may take effect at any later time or never. */
  readonly endMs: number;
}

/**
 * A write and the reads that returned its value. They are all ordered before the next write, so their earliest end
 * and latest start determine the order of writes: `a` precedes `b` if `a.firstEndMs < b.lastStartMs`.
 */
interface Zone {
  readonly value: number;
  readonly firstEndMs: number;
  readonly lastStartMs: number;
}

/**
 * Checks that the operations have an order that respects real time and in which each read returns the
 * latest write. Returns null if every key has one, and otherwise a description of the violation.
 *
 * Written values are distinct, so each read identifies its write. An order then exists exactly if no read ends before
 * its write starts and no two zones must each precede the other (Gibbons and Korach, "Testing shared memories", 1997).
 */
export function checkLinearizable(operations: readonly RegisterOperation[]): string | null {
  const byKey = new Map<number, RegisterOperation[]>();
  for (const operation of operations) {
    const ofKey = byKey.get(operation.key);
    if (ofKey === undefined) {
      byKey.set(operation.key, [operation]);
    } else {
      ofKey.push(operation);
    }
  }
  for (const [key, ofKey] of byKey) {
    const problem = checkRegister(ofKey);
    if (problem !== null) {
      return `register ${key} is not linearizable: ${problem}`;
    }
  }
  return null;
}

function checkRegister(operations: readonly RegisterOperation[]): string | null {
  const first = { kind: "write", key: 0, value: 0, startMs: -Infinity, endMs: -Infinity } as const;
  const writes = new Map<number, RegisterOperation>([[0, first]]);
  for (const operation of operations) {
    if (operation.kind === "write") {
      writes.set(operation.value, operation);
    }
  }
  const zones = new Map<number, Zone>([[0, zoneOf(first, undefined)]]);
  for (const operation of operations) {
    const write = writes.get(operation.value);
    if (write === undefined) {
      return `${describe(operation)} returned a value that was never written`;
    }
    if (operation.endMs < write.startMs) {
      return `${describe(operation)} ended before ${describe(write)} started`;
    }
    if (operation.endMs < Infinity) {
      const whole = zoneOf(write, zones.get(operation.value));
      zones.set(operation.value, zoneOf(operation, whole));
    }
  }
  return findConflict([...zones.values()]);
}

function zoneOf({ value, startMs, endMs }: RegisterOperation, known: Zone | undefined): Zone {
  return {
    value,
    firstEndMs: Math.min(endMs, known?.firstEndMs ?? Infinity),
    lastStartMs: Math.max(startMs, known?.lastStartMs ?? -Infinity),
  };
}

/**
 * A zone whose first end is before its last start owns that interval. No other such zone may
 * overlap it, and no other zone may lie inside it.
 */
function findConflict(zones: readonly Zone[]): string | null {
  const ruling = zones
    .filter(({ firstEndMs, lastStartMs }) => firstEndMs < lastStartMs)
    .toSorted((a, b) => a.firstEndMs - b.firstEndMs || a.lastStartMs - b.lastStartMs);
  for (let i = 1; i < ruling.length; i++) {
    const [before, after] = [ruling[i - 1] as Zone, ruling[i] as Zone];
    if (after.firstEndMs < before.lastStartMs) {
      return `${describeZone(before)} and ${describeZone(after)} must each precede the other`;
    }
  }
  for (const zone of zones) {
    const around = lastBefore(ruling, zone.lastStartMs);
    if (around !== null && around !== zone && zone.firstEndMs < around.lastStartMs) {
      return `${describeZone(zone)} lies inside ${describeZone(around)}`;
    }
  }
  return null;
}

/** Returns the last zone in `ruling` whose first end is before `timeMs`, or null. */
function lastBefore(ruling: readonly Zone[], timeMs: number): Zone | null {
  let low = 0;
  let high = ruling.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ruling[middle] as Zone).firstEndMs < timeMs) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return ruling[low - 1] ?? null;
}

function describe({ kind, value, startMs, endMs }: RegisterOperation): string {
  return `${kind} ${value} [${startMs.toFixed(3)}, ${endMs.toFixed(3)}]`;
}

function describeZone({ value, firstEndMs, lastStartMs }: Zone): string {
  return `value ${value} (first end ${firstEndMs.toFixed(3)}, last start ${lastStartMs.toFixed(3)})`;
}
