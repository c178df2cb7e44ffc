import { expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { type Action, type Budget, ExploredWorld } from "./explored-world.test.kit.ts";

/** Actions that a random walk rarely takes. */
const RARE: ReadonlySet<Action["kind"]> = new Set(["tick", "crash", "duplicate"]);

const EMPTY = { log: [], term: 0 };

interface Explored {
  readonly states: number;
  readonly depth: number;
  /** The search exhausted the state space. */
  readonly isWhole: boolean;
  /** The maximum numbers of leaders and committed entries in any one state. */
  readonly leaders: number;
  readonly committed: number;
}

/**
 * Searches all orders of deliveries, losses, writes, crashes and timeouts breadth-first, up to
 * `maxStates` states. `ExploredWorld` checks each state.
 */
function explore(start: ExploredWorld, maxStates: number): Explored {
  const seen = new Set([start.digest()]);
  const explored = { states: 0, depth: 0, isWhole: false, leaders: 0, committed: 0 };
  let frontier = [start];
  while (frontier.length > 0 && seen.size < maxStates) {
    const next: ExploredWorld[] = [];
    for (const world of frontier) {
      for (const action of world.actions()) {
        const after = world.after(action);
        if (after === null || seen.size >= maxStates) {
          continue;
        }
        const digest = after.digest();
        if (!seen.has(digest)) {
          seen.add(digest);
          next.push(after);
          explored.leaders = Math.max(explored.leaders, after.leaderCount);
          explored.committed = Math.max(explored.committed, after.committedCount);
        }
      }
    }
    explored.depth++;
    frontier = next;
  }
  explored.states = seen.size;
  explored.isWhole = frontier.length === 0;
  return explored;
}

/*
 * Every state is checked for one leader per term, log matching, leader completeness and the invariants of each core.
 * Committed entries must be immutable and on a quorum of disks. Votes and acks must be durable before they are sent.
 */

test("one election, one proposal and a crash of any node at any time, including torn writes", () => {
  const world = ExploredWorld.of([EMPTY, EMPTY, EMPTY], {
    ticks: [1],
    proposals: 1,
    duplicates: 0,
    crashes: 1,
  });
  expect(explore(world, 100_000)).toMatchObject({ leaders: 1, committed: 2 });
});

test("two candidates with duplicated messages", () => {
  const world = ExploredWorld.of([EMPTY, EMPTY, EMPTY], {
    ticks: [1, 2],
    proposals: 0,
    duplicates: 1,
    crashes: 0,
  });
  expect(explore(world, 8_000)).toMatchObject({ leaders: 2, committed: 1 });
});

test("paper figure 8: an entry of an earlier term on a quorum, and a rival without it", () => {
  const world = ExploredWorld.of(
    [
      { log: entries(1, 2), term: 3 },
      { log: entries(1), term: 2 },
      { log: entries(1, 3), term: 3 },
    ],
    { ticks: [1, 3], proposals: 0, duplicates: 0, crashes: 0 },
  );
  expect(explore(world, 8_000)).toMatchObject({ leaders: 2 });
});

test("long random walks through many elections, crashes and duplicates", () => {
  let state = 1;
  function random(limit: number): number {
    state = (state * 48271) % 0x7fffffff;
    return state % limit;
  }
  let committed = 0;
  for (let walk = 0; walk < 150; walk++) {
    let world = ExploredWorld.of([EMPTY, EMPTY, EMPTY], {
      ticks: [1, 2, 3, 1, 2, 3],
      proposals: 6,
      duplicates: 10,
      crashes: 3,
    });
    for (let step = 0; step < 150; step++) {
      const actions = world.actions().filter(({ kind }) => !RARE.has(kind) || random(30) === 0);
      const action = actions[random(actions.length)];
      world = action === undefined ? world : (world.after(action) ?? world);
    }
    committed += world.committedCount;
  }
  expect(committed).toBeGreaterThan(150);
});

test("a follower whose entries are replaced while their write is in flight", () => {
  const world = ExploredWorld.of(
    [
      { log: entries(1, 1, 2), term: 3 },
      { log: entries(1), term: 3 },
      { log: entries(1, 3), term: 3 },
    ],
    { ticks: [1, 3], proposals: 0, duplicates: 0, crashes: 1 },
  );
  expect(explore(world, 8_000).leaders).toBe(2);
});

/*
 * Two nodes and a witness. The witness store responds late or never, and may execute a call after
 * the caller has abandoned it.
 */

/** `SIM_WORLDS=all` also searches the larger scopes, which takes minutes. */
const isLong = process.env["SIM_WORLDS"] === "all";
type Scope = [what: string, isQuick: boolean, budget: Budget];
const scopesOf = (scopes: Scope[]): Scope[] => scopes.filter(([, isQuick]) => isQuick || isLong);
const NOTHING = { ticks: [1, 2], proposals: 0, duplicates: 0, crashes: 0, lostResponses: 0 };

test.each(
  scopesOf([
    ["an election and a rival", true, NOTHING],
    ["and a lost store response", false, { ...NOTHING, lostResponses: 1 }],
    ["and a proposal", false, { ...NOTHING, proposals: 1 }],
  ]),
)("two nodes and a witness, all states: %s", (_, __, budget) => {
  const explored = explore(ExploredWorld.of([EMPTY, EMPTY], budget), Infinity);
  expect(explored).toMatchObject({ isWhole: true, leaders: 2 });
});

test.each(
  scopesOf([
    ["with a lost store response", true, { ...NOTHING, lostResponses: 1 }],
    ["and with a crash", false, { ...NOTHING, lostResponses: 1, crashes: 1 }],
  ]),
)("either node may return first after degraded mode, all states: %s", (_, __, budget) => {
  const degraded = { term: 2, leader: { storeId: "1", starts: 1 }, index: Infinity };
  const world = ExploredWorld.of(
    [
      { log: entries(1, 2, 2), term: 2, vote: 1 },
      { log: entries(1, 2), term: 2 },
    ],
    budget,
  ).withRecord(degraded);
  expect(explore(world, Infinity)).toMatchObject({ isWhole: true, leaders: 1 });
});

test("two nodes and a witness: long random walks", () => {
  let state = 7;
  function random(limit: number): number {
    state = (state * 48271) % 0x7fffffff;
    return state % limit;
  }
  const rare: ReadonlySet<Action["kind"]> = new Set([...RARE, "lose"]);
  const log = entries(1);
  const released = { term: 1, leader: { storeId: "1", starts: 0 }, index: 1 };
  let committed = 0;
  let leaders = 0;
  for (let walk = 0; walk < 400; walk++) {
    let world = ExploredWorld.of(
      [
        { log, term: 1, vote: 1 },
        { log, term: 1, vote: 1 },
      ],
      {
        ticks: [1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 1, 2],
        proposals: 8,
        duplicates: 3,
        crashes: 3,
        lostResponses: 4,
      },
    ).withRecord(released);
    for (let step = 0; step < 250; step++) {
      const actions = world.actions().filter(({ kind }) => !rare.has(kind) || random(5) === 0);
      const action = actions[random(actions.length)];
      world = action === undefined ? world : (world.after(action) ?? world);
    }
    committed += world.committedCount;
    leaders += world.leaderCount;
  }
  // On average, each walk has about three leaders and ten entries.
  expect(leaders).toBeGreaterThan(1000);
  expect(committed).toBeGreaterThan(3000);
});
