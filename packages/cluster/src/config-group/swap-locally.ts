import { ByteWriter } from "@dt/codec";
import type { KvResult } from "@dt/kv";
import type { RaftGroup } from "@dt/raft";
import { ServiceError, Status } from "@dt/rpc";
import { DIRECTORY_KINDS, encodeCas, EntryKind } from "@dt/kv/internal";

/**
 * Replaces a value of the cluster metadata that still has this revision, and resolves with whether it did. It runs on the leader
 * of the config group, whose login may lack the permission to make the same change as a client.
 */
export function swapLocally(
  group: Pick<RaftGroup<KvResult>, "propose">,
  key: string,
  revision: number,
  value: Buffer | string,
): Promise<boolean> {
  const writer = new ByteWriter();
  encodeCas(writer, { key, expected: { revision }, value });
  return new Promise((resolve, reject) => {
    group.propose(DIRECTORY_KINDS + EntryKind.cas, writer.buf, 0, writer.pos, {
      succeed: (result) => {
        if (typeof result === "object" && "isSwapped" in result) {
          resolve(result.isSwapped);
        } else {
          const message = "all nodes must run this version first; see dt cluster status";
          reject(new ServiceError(Status.notSupported, "DT_KV_UNKNOWN_COMMAND", message));
        }
      },
      fail: reject,
    });
  });
}
