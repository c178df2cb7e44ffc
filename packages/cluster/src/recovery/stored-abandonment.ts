// If the config group kept its majority, `dt log recover` of 0.6.0 forced the other groups and left the rest of its work in a
// file. A later recovery finds those groups healthy, so only this file can still remove the lost nodes.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@dt/codec/internal";
import { readText } from "@dt/raft-log-file/internal";
import { ABANDONMENT, ABANDONMENT_FILE } from "./abandonment.ts";
import { askSurvivor, type SurvivorParts } from "./survivor-service.ts";

const RESPONSE_MS = 10_000;
const RETRY_MS = 250;

/** Passes the file, if there is one, to the leader, and then deletes it. Never rejects. */
export async function passOnAbandonment(parts: SurvivorParts): Promise<void> {
  const { raft, configGroup, client, directory, logger } = parts;
  const file = join(directory.path, ABANDONMENT_FILE);
  for (let logged = ""; configGroup.stopped === null; await sleep(RETRY_MS, null, { ref: false })) {
    try {
      const text = await readText(directory.fileSystem, file);
      if (text === null) {
        return;
      }
      const abandon = ABANDONMENT.parse(JSON.parse(text));
      // The stored address is outdated if the leader has moved.
      const leader = [raft.advertised, ...raft.transport.links.reached()].find(
        ({ nodeId }) => nodeId === configGroup.leader()?.nodeId,
      );
      if (leader !== undefined) {
        await askSurvivor(client.raft, leader, RESPONSE_MS, { abandon, mustBeSilent: false });
        return await directory.fileSystem.remove(file);
      }
    } catch (err) {
      if (logged !== messageOf(err)) {
        logged = messageOf(err);
        logger.warn({ err, file }, "cannot pass the recovery to the leader; retrying");
      }
    }
  }
}
