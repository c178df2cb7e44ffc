// Confirms the permissions without a leader. A committed entry is in the logs of a majority of the voters, so any half of
// the voters has every committed change. If that half has no change that this node has not applied, nothing was revoked.
import type { RaftClient, RaftGroup, RaftLog } from "@dt/raft";
import { ACL_ROOT } from "../metadata/names.ts";
import { nodeService } from "../status/node-reports.ts";

const READ_BYTES = 1 << 20;
/** A node that is further behind than this must catch up. */
const MAX_SEARCH_BYTES = 16 << 20;
const RESPONSE_MS = 1000;
/** A report from this group id on lists no groups. */
const NO_GROUP = 0xffff_ffff;

type ConfigGroup = Pick<RaftGroup, "status">;

/**
 * Returns an index after which no entry up to `lastIndex` changes the ACL. It is `afterIndex` if none of the later entries does,
 * and `lastIndex` beyond `maxBytes`. Every change names its key. Other entries with that text count as changes. Rejects like `read`.
 */
export async function findAclChange(
  log: Pick<RaftLog, "read">,
  afterIndex: number,
  lastIndex: number,
  maxBytes: number = Infinity,
): Promise<number> {
  let found = afterIndex;
  for (
    let next = afterIndex + 1, leftBytes = maxBytes;
    next <= lastIndex;
    leftBytes -= READ_BYTES
  ) {
    if (leftBytes <= 0) {
      return lastIndex;
    }
    const batches = await log.read(next, lastIndex, READ_BYTES);
    found = batches.findLast(({ bytes }) => bytes.includes(`${ACL_ROOT}/`))?.lastIndex ?? found;
    next = (batches.at(-1)?.lastIndex ?? Infinity) + 1;
  }
  return found;
}

/** Whether this node's log has no change of the ACL or of the members after `index`, committed or not. Never rejects. */
export async function isAclUnchanged(
  group: ConfigGroup,
  log: Pick<RaftLog, "read">,
  index: number,
): Promise<boolean> {
  const { commitIndex, durableIndex, configuration } = group.status();
  // A node without a commit may have lost its disk. Entries that cannot be read may hold a change.
  return (
    commitIndex > 0 &&
    configuration.index <= index &&
    (await findAclChange(log, index, durableIndex, MAX_SEARCH_BYTES).catch(() => null)) === index
  );
}

/** Resolves with true if this node has applied every change of the ACL that was committed before the call. Never rejects. */
export async function confirmAcl(group: ConfigGroup, client: () => RaftClient): Promise<boolean> {
  const { appliedIndex, configuration } = group.status();
  const { index, members, voters, nextVoters } = configuration;
  if (index > appliedIndex || nextVoters.length > 0) {
    return false;
  }
  const { promise, resolve } = Promise.withResolvers<boolean>();
  let confirmations = 0;
  const requests = members
    .filter(({ nodeId }) => voters.includes(nodeId))
    .map(async (voter) => {
      const service = await nodeService(client(), voter, RESPONSE_MS);
      const report = await service.report({ firstGroupId: NO_GROUP, aclIndex: appliedIndex });
      const isConfirmed = report.nodeId === voter.nodeId && report.isAclUnchanged === true;
      if (isConfirmed && ++confirmations >= voters.length / 2) {
        resolve(true);
      }
    });
  void Promise.allSettled(requests).then(() => resolve(false));
  return promise;
}
