import type { Logger } from "@dt/raft";
import type { ReplicatedService } from "../definition/service.ts";
import { MemoryBackend } from "../memory/memory-backend.ts";
import { SqliteBackend } from "../sqlite/sqlite-backend.ts";
import { Replica } from "./replica.ts";

/** Only state in SQLite asks for the `directory`. */
export function openReplica(
  service: ReplicatedService,
  shard: number,
  directory: () => string,
  logger: Logger,
): Replica {
  const { name, state } = service;
  const backend =
    state === "sqlite" ? new SqliteBackend(directory()) : new MemoryBackend(name, state(), logger);
  return new Replica(service, shard, backend, logger);
}
