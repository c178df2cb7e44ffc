import { asServiceError, type RaftGroup } from "@dt/raft";

/** Resolves when this node has applied every acknowledged write. Rejects with a ServiceError. */
export function whenReadable(
  group: Pick<RaftGroup<never>, "read">,
  mayAskLeader?: boolean,
): Promise<void> {
  return new Promise((resolve, reject) => {
    group.read({ ready: resolve, fail: (error) => reject(asServiceError(error)) }, mayAskLeader);
  });
}
