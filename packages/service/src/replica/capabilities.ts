import { crc32 } from "node:zlib";
import type { Method, ReplicatedService } from "../definition/service.ts";

/** Names everything in a service that all members must have before the group uses it. The names are stored in the log. */
export function capabilitiesOf(service: ReplicatedService, shard: number): string[] {
  const { shards, shardBy = "input", state } = service;
  return [
    `state in ${state === "sqlite" ? "SQLite" : "memory"}`,
    shards === 1 ? "one shard" : `shard ${shard} of ${shards} by ${shardBy}`,
    ...service.migrations.map(migrationCapability),
    ...Object.entries(service.methods).map(([name, method]) => methodCapability(name, method)),
  ];
}

export function methodCapability(name: string, { kind, id = name }: Method): string {
  return `${kind} ${id}`;
}

/** The checksum of a script ignores whitespace, which formatters and checkouts change. A function has none. */
export function migrationCapability(migration: unknown, at: number): string {
  const script = typeof migration === "string" ? migration.replaceAll(/\s+/gu, "") : null;
  return `migration ${at + 1}${script === null ? "" : ` (checksum ${crc32(script).toString(16)})`}`;
}

/** Whether a replica must keep a capability once it is enabled. Only reads may be removed. */
export function isRequired(capability: string): boolean {
  return !capability.startsWith("read ");
}
