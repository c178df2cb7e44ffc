import type { GroupStatus } from "@dt/raft";
import type { InSyncReplicas } from "../gen/endpoints.ts";

type Progress = Pick<GroupStatus, "groupId" | "nodeId" | "commitIndex" | "progress">;

/** The interval of `InSyncTracker.sample`. */
export const SAMPLE_MS = 10_000;

/** Finds the in-sync replicas of the groups that this node leads: those that have what was committed two samples ago. */
export class InSyncTracker {
  readonly #led: () => readonly Progress[];
  #older: ReadonlyMap<number, number> = new Map();
  #newer: ReadonlyMap<number, number> = new Map();

  constructor(led: () => readonly Progress[]) {
    this.#led = led;
  }

  sample(): void {
    this.#older = this.#newer;
    this.#newer = new Map(this.#led().map(({ groupId, commitIndex }) => [groupId, commitIndex]));
  }

  report(): InSyncReplicas[] {
    return this.#led().map(({ groupId, nodeId, progress }) => {
      const required = this.#older.get(groupId) ?? 0;
      const followers = progress.filter(({ matchIndex }) => matchIndex >= required);
      return { groupId, nodeIds: [nodeId, ...followers.map((each) => each.nodeId)] };
    });
  }
}
