import { crc32 } from "node:zlib";
import { isRecord } from "@dt/codec/internal";
import { methodCommand } from "@dt/rpc";
import type { Method, Service } from "./service.ts";

/** The first group after the config group. */
export const FIRST_GROUP = 2;

/** What a client needs to call a service. It asks a server for it, so it needs none of the service's code. */
export interface Description {
  readonly methods: readonly MethodDescription[];
  readonly shards: number;
  readonly shardBy?: string | undefined;
  /** The group of shard 0. Absent for a service without state. */
  readonly groupId?: number | undefined;
  /** A write that throws leaves no change. */
  readonly rollsBack: boolean;
}

export interface MethodDescription {
  readonly name: string;
  readonly kind: Method["kind"];
  readonly command: number;
  /** The other methods with this command. A server of 0.6.0 could mistake a call for one of them. */
  readonly sharesWith?: readonly string[];
}

/** The first byte of a read's request. The input follows it as JSON. A write's request has only the input. */
export const ReadMode = { leader: 0, replica: 1, stale: 2 } as const;

/** The `data` of the DT_SERVICE_UNSUPPORTED with which a write rejects the request of a read. */
export const IS_WRITE = "write";

/** A gateway starts an input with this character, the caller as JSON, and a newline. */
export const CALLER_MARK = "@";
export const MAX_CALLER_LENGTH = 256;

/** The command of a method, which is also the `bizType` of a write's entries. */
export function commandOf(service: string, name: string, { id = name }: Method): number {
  return methodCommand(service, id);
}

/** Whether the command is that of the method's own name, and not of an `id`. Calls then carry the name, so such methods may share a command. */
export function isNamed(
  service: string,
  { name, command }: Omit<MethodDescription, "kind">,
): boolean {
  return command === methodCommand(service, name);
}

export const DESCRIBE = "dt.describe";

/** The command that returns the `Description` as JSON. */
export function describeCommand(service: string): number {
  return methodCommand(service, DESCRIBE);
}

export function describe(service: Service, rollsBack: boolean = false): Description {
  const all = Object.entries(service.methods).map(([name, method]) => ({
    name,
    kind: method.kind,
    command: commandOf(service.name, name, method),
  }));
  const byCommand = Map.groupBy(all, ({ command }) => command);
  const methods = all.map((method) => {
    const others = byCommand.get(method.command)?.filter((each) => each !== method) ?? [];
    return others.length === 0 ? method : { ...method, sharesWith: others.map(({ name }) => name) };
  });
  const { shards = 1, shardBy, groupId } = service.state === undefined ? {} : service;
  return { methods, shards, shardBy, groupId, rollsBack };
}

/** The shard of an input: the CRC-32 of its key as UTF-8, modulo the number of shards. Null if it has no key. */
export function shardOf(
  input: unknown,
  { shards, shardBy }: Pick<Description, "shards" | "shardBy">,
): number | null {
  if (shards === 1) {
    return 0;
  }
  const key = isRecord(input) && shardBy !== undefined ? input[shardBy] : input;
  return typeof key === "string" || typeof key === "number" ? crc32(String(key)) % shards : null;
}
