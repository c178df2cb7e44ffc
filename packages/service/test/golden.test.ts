import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import { gunzipSync } from "node:zlib";
import type { AsyncStateMachine } from "@dt/raft";
import { expect, onTestFinished, test } from "vitest";
import { openReplica } from "../src/replica/open-replica.ts";
import { errorLog, scratch } from "./cluster.kit.ts";
import { VARIANTS } from "./seats.kit.ts";

/** The `bizType` of the write `book` of the service `seats`. */
const BOOK = 64908;

// Each file is a snapshot in the first format, taken after the upgrade entry and one booking of seat 7.
for (const { state, seats, requirement } of VARIANTS) {
  test(
    `a stored snapshot and a stored entry open with state in ${state}`,
    requirement,
    async () => {
      const replica = openReplica(seats(), 0, scratch, errorLog().logger);
      onTestFinished(() => replica.close());
      const machine = replica.stateMachine as Required<AsyncStateMachine<Buffer>>;
      const apply = async (bizType: number, text: string, index: number) => {
        const buf = Buffer.from(text);
        await machine.store?.begin?.();
        const result = replica.apply({
          bizType,
          buf,
          start: 0,
          end: buf.length,
          index,
          timestampMs: 1e12,
        });
        await machine.store?.commit(new Map());
        return String(result);
      };
      const file = new URL(
        `../../test/golden/${state.toLowerCase()}-1.snapshot.gz`,
        import.meta.url,
      );
      await machine.restoreSnapshot(Readable.from([gunzipSync(readFileSync(file))]), 3);
      expect([...replica.enabled]).toEqual(replica.capabilities);
      expect(await apply(BOOK, '["anonymous:",{"seat":7,"user":"bob"}]', 3)).toMatch(
        /^!\["TAKEN",/u,
      );
      expect(await apply(BOOK, '["anonymous:",{"seat":8,"user":"bob"}]', 4)).toBe("2");
    },
  );
}
