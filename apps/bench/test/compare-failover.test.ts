import { readdirSync } from "node:fs";
import { needsPrograms } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { compareFailover } from "../src/peers/compare-failover.ts";

test(
  "the failover comparison kills the leaders and leaves no data",
  needsPrograms("etcd"),
  async () => {
    const directory = scratchDirectory();
    const { ours, peer } = await compareFailover({ rounds: 1, warmUp: 0.5, directory });
    expect(ours.medianMs).toBeGreaterThan(0);
    // etcd waits for its election timeout of one second, but only if it has lost its leader.
    expect(peer.medianMs).toBeGreaterThan(200);
    expect(readdirSync(directory)).toEqual([]);
  },
);
