import { SQLITE_VERSION } from "../replica/capabilities.ts";
import type { ShardContext } from "./shard-context.ts";

const FIRST_MS = 125;
/** A member that is down for longer makes the comparison itself when it starts. */
const LAST_MS = 32_000;

/**
 * After a start, records the code of each member in `context.lastCode`. While the log has inputs, warns if a member runs another
 * version of SQLite, because `VersionGuard` covers only effects. `reported` has the versions that this process has already named.
 */
export function compareMembers(
  context: ShardContext,
  reported: Set<string>,
  ms: number = FIRST_MS,
): void {
  const { logger } = context;
  const own = process.versions["sqlite"];
  const compare = async (): Promise<void> => {
    const members = [...(await context.askMembers())];
    for (const [nodeId, capabilities] of members) {
      const version = capabilities
        ?.find((each) => each.startsWith(SQLITE_VERSION))
        ?.slice(SQLITE_VERSION.length);
      if (
        version !== undefined &&
        version !== own &&
        !reported.has(version) &&
        !context.replica.progress.hasEffects
      ) {
        reported.add(version);
        const facts = { nodeId, version, ownVersion: own };
        logger.warn(
          facts,
          "a member runs another version of SQLite, so replicas may differ; run one version of Node",
        );
      }
    }
    // A node that waits to be added knows no members yet.
    const isWaiting = members.length === 0;
    if (isWaiting || (ms < LAST_MS && members.some(([, capabilities]) => capabilities === null))) {
      compareMembers(context, reported, Math.min(2 * ms, LAST_MS));
    }
  };
  context.after(ms, () => void compare());
}
