import { KvStateMachine } from "@dt/kv";
import { CoordinatorState, PartitionState } from "@dt/mq/internal";
import type { RaftGroup, SnapshotSource, StateMachine } from "@dt/raft";
import { current } from "../runtime/context.ts";
import { describeState, differenceOf } from "./replica-state.ts";

const KINDS = [KvStateMachine, PartitionState, CoordinatorState];
/** The share of the other snapshots that are restored. */
const SAMPLED = 0.2;

/** A snapshot must have the state of its start. Few are restored in a run, so this restores those that entries have overtaken. */
export function withTrialRestore(
  group: RaftGroup,
  source: SnapshotSource,
  level: number,
): SnapshotSource {
  const Kind = KINDS.find((each) => group.stateMachine instanceof each);
  if (Kind === undefined) {
    return source;
  }
  const { world, host } = current();
  const [expected, { appliedIndex }] = [describeState(group.stateMachine) ?? "", group.status()];
  const chunks: Buffer[] = [];
  const restore = async (): Promise<void> => {
    const copy: StateMachine = new Kind();
    await copy.restoreSnapshot?.(toAsync(chunks), level);
    const actual = describeState(copy) ?? "";
    if (actual !== expected) {
      world.fail(
        "divergence",
        `a snapshot of group ${group.groupId} on ${host.name} changes the state: ${differenceOf(expected, actual)}`,
      );
    }
  };
  return {
    close: () => source.close(),
    next(maxBytes) {
      const chunk = source.next(maxBytes);
      if (chunk !== null) {
        chunks.push(Buffer.from(chunk));
      } else if (group.status().appliedIndex > appliedIndex || Math.random() < SAMPLED) {
        restore().catch((error: unknown) => world.abort(error));
      }
      return chunk;
    },
  };
}

async function* toAsync(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* chunks;
}
