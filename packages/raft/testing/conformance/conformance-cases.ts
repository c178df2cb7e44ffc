import assert from "node:assert/strict";
import type { RaftLog } from "../../src/log/raft-log.ts";

/** The test runner interface that the suites need. `node:test` and vitest both satisfy it. */
export interface ConformanceRunner {
  test(name: string, body: () => Promise<void>): void;
}

/** The storage of one log. It persists across log instances. */
export interface LogStorage {
  /** Returns a new, unopened log on this storage. The previous one has been closed. */
  log(): RaftLog;
  /** Deletes the storage. Its log has been closed. */
  dispose(): Promise<void>;
}

/** The object that a suite tests. */
export interface CaseSubject {
  open(): Promise<unknown>;
  /** Closes the currently open log. */
  close(): Promise<void>;
}

export interface ConformanceCase<S extends CaseSubject> {
  readonly name: string;
  readonly body: (subject: S) => Promise<void>;
}

/** Runs each case on a new storage. */
export function runCases<S extends CaseSubject>(
  runner: ConformanceRunner,
  create: () => Promise<LogStorage>,
  cases: readonly ConformanceCase<S>[],
  subjectOf: (storage: LogStorage) => S,
): void {
  for (const { name, body } of cases) {
    runner.test(name, async () => {
      const storage = await create();
      const subject = subjectOf(storage);
      await subject.open();
      try {
        await body(subject);
      } finally {
        await subject.close();
        await storage.dispose();
      }
    });
  }
}

export async function rejectsWithCode(promise: Promise<unknown>, code: string): Promise<void> {
  await assert.rejects(promise, (error: unknown) => {
    assert.ok(error instanceof Error && "code" in error);
    assert.equal(error.code, code);
    return true;
  });
}
