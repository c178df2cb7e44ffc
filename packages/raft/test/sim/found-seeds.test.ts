import { expect, test } from "vitest";
import { runMix } from "../../testing/random/run-mix.ts";
import { runRandom } from "../../testing/random/random-run.ts";

// A heartbeat of an earlier term reaches a voter late, and the reply carries the current term. The
// sender is leader again and must not count that reply for its new term.
test("Q3 no read is confirmed by a response to an earlier term", () => {
  expect(runRandom(54348, { focus: "conflict" }).readsOk).toBeGreaterThan(0);
});

test.each([
  [28709, "drift"],
  [69125, "reordering"],
  [99463, "drift"],
] as const)("Q4 no lease starts from such a response, seed %i", (seed, focus) => {
  expect(runRandom(seed, { focus }).leaseReads).toBeGreaterThan(0);
});

// Confirmed reads wait for entries that a removed member will never apply.
test.each([61760, 99020])("Q7 reads end at a member that was removed, seed %i", async (seed) => {
  expect((await runMix(seed)).memberChanges).toBeGreaterThan(0);
});

// After an aborted membership change, the members that already confirmed the leader's reads form a quorum.
test.each([103191, 109723])(
  "reads that a smaller quorum has confirmed are served, seed %i",
  (seed) => {
    expect(runRandom(seed, { focus: "members" }).readsOk).toBeGreaterThan(0);
  },
);

// Timeouts within one tick of each other can expire together, so that two candidates split the vote in every round.
test("E2 similar timeouts do not expire together", () => {
  expect(runRandom(10439, { focus: "members" }).writesOk).toBeGreaterThan(0);
});

// A member that gets one entry at a time needs more than 20 election timeouts for a long log.
test("a lagging member gets time to settle while it keeps applying entries", async () => {
  expect(runRandom(10656, { focus: "members" }).writesOk).toBeGreaterThan(0);
  for (const seed of [31350, 46090]) {
    expect((await runMix(seed)).memberChanges).toBeGreaterThan(0);
  }
});

// The leader proposes and sends an entry, and is deposed before its output is taken. The entry belongs to its term.
test("I9 an ack of a deposed leader's last entry is valid", () => {
  expect(runRandom(41327, { focus: "conflict" }).writesOk).toBeGreaterThan(0);
});
