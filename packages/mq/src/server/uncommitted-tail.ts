import { recordCount } from "../batch/layout.ts";
import { EntryKind } from "../command/numbers.ts";
import { withUncommitted } from "../history.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import { encodeUncommitted } from "../partition/trim-entry.ts";
import type { PartitionGroup } from "./partition-group.ts";

const READ_BYTES = 1 << 20;

/** Whether this leader has started a new history, and must call `recordUncommittedTail` before it serves requests. */
export function hasUncommittedTail(state: PartitionState): boolean {
  return state.tailAfterIndex > 0;
}

/** Replicates the offset of the first message whose commit the leader did not know of. Rejects like `entries` and `propose`. */
export async function recordUncommittedTail(
  group: PartitionGroup,
  state: PartitionState,
  onlyInTerm: number,
): Promise<void> {
  const offset = await firstOffsetAfter(group, state, state.tailAfterIndex);
  if (withUncommitted(state.histories, offset) !== state.histories) {
    const payload = encodeUncommitted(offset);
    await new Promise((succeed, fail) => {
      group.propose(EntryKind.trim, payload, 0, payload.length, { onlyInTerm, succeed, fail });
    });
  }
  state.tailAfterIndex = 0;
}

/** Counts back from the next entry of the offset index, or else from the last applied entry. */
async function firstOffsetAfter(
  group: PartitionGroup,
  state: PartitionState,
  index: number,
): Promise<number> {
  const end = state.marks.all.find((mark) => mark.index > index);
  const endIndex = end?.index ?? (group.status().appliedIndex ?? index) + 1;
  let offset = end?.offset ?? state.nextOffset;
  let next = Math.max(index + 1, state.retainedIndex);
  // A leader trims and compacts only committed messages.
  while (next < endIndex && offset > state.dirtyOffset) {
    const read = await group.entries(next, READ_BYTES);
    for (const { index: at, bizType, payload } of read.entries) {
      offset -= bizType === EntryKind.batch && at < endIndex ? recordCount(payload, 0) : 0;
    }
    read.release();
    next = read.nextIndex > next ? read.nextIndex : endIndex;
  }
  return Math.max(offset, state.dirtyOffset);
}
