import { join } from "node:path";
import { historyTerm } from "@dt/raft/internal";
import type { DataDirectory } from "../directory/data-directory.ts";
import { statusPath } from "../directory/log-directory.ts";
import { StatusFile } from "../directory/status-file.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";

/** Raises the term of a closed log, which may be corrupt, so that the group's next leader starts a new history. */
export async function startHistory(data: DataDirectory, groupId: number): Promise<void> {
  const path = statusPath(join(data.path, String(groupId)));
  const file = await StatusFile.open(nodeFileSystem, path, {
    groupId,
    storeId: data.identity.storeId,
  });
  try {
    await file.change(({ hardState, ...status }) => ({
      ...status,
      hardState: { ...hardState, term: historyTerm(hardState.term, Date.now()), vote: 0 },
    }));
  } finally {
    await file.close();
  }
}
