import { GroupAdmin } from "../metadata/group-admin.ts";
import type { MetadataSource } from "../metadata/local-metadata.ts";
import { awaitsWitnessChange } from "../metadata/wanted-replicas.ts";
import type { LeaderTerm } from "../node/leader-tasks.ts";
import type { NodeClient } from "../node/node-client.ts";

const CHECK_MS = 5000;

/** Adds and removes the witnesses that interrupted resizes have left. A task of the config group's leader. */
export async function finishResizes(
  term: LeaderTerm,
  source: MetadataSource,
  client: NodeClient,
): Promise<void> {
  // A newer entry is left to the command that wrote it.
  for (let seen = source.revision; await term.sleep(CHECK_MS); seen = source.revision) {
    for (const [groupId, { entry, revision }] of source.entries()) {
      if (revision <= seen && awaitsWitnessChange(entry) && !term.signal.aborted) {
        await new GroupAdmin(client.raft).finishResize({ groupId, entry, revision });
      }
    }
  }
}
