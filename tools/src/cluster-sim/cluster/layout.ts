import type { SimRandom } from "@dt/raft/testing";

/** How a cluster is installed. */
export interface Layout {
  readonly nodes: number;
  /** How many of the nodes are observers. Pods have none. */
  readonly observers: number;
  readonly zones: number;
  /** As the Helm chart installs it: automatic ids, `rejoin`, and at most three initial members. */
  readonly hasPods: boolean;
  /** With logins and permissions. */
  readonly isSecured: boolean;
  /** Sections of the server's configuration. */
  readonly settings: Readonly<Record<string, object>>;
}

export const PLAIN_LAYOUT: Layout = {
  nodes: 3,
  observers: 0,
  zones: 0,
  hasPods: false,
  isSecured: false,
  settings: {},
};

/** Only sizes and intervals differ from the defaults. They are small, so that logs roll and are compacted within a run. */
export function drawLayout(random: SimRandom): Layout {
  const nodes = random.pick([1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 6, 7]);
  const hasPods = random.chance(0.35);
  // Only the larger entries permit batched puts.
  const segmentBytes = random.pick([64 << 10, 256 << 10]);
  return {
    nodes,
    hasPods,
    observers: hasPods ? 0 : random.int(Math.max(0, nodes - 5), Math.max(0, nodes - 3)),
    zones: random.pick([0, 0, 2, 3]),
    isSecured: random.chance(0.4),
    settings: {
      raft: { tailBytes: random.pick([64 << 10, 1 << 20]) },
      storage: { segmentBytes },
      limits: { maxEntryBytes: segmentBytes / 2 },
      snapshot: {
        everyEntries: random.pick([30, 100, 1000]),
        tailEntries: random.pick([0, 10, 100]),
      },
      compare: { everySeconds: random.pick([15, 600]) },
    },
  };
}
