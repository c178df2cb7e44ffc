import { crc32 } from "node:zlib";
import type { Method, ReplicatedService } from "../definition/service.ts";

/** Once it is enabled, inputs carry a version and a random seed, and the leader logs checksums of the results. */
export const CHECKED = "checked inputs";
/** Once it is enabled, the log has the effects of writes instead of their inputs. */
export const EFFECTS = "effects in the log";
/** The prefix with which a member announces its version of SQLite. */
export const SQLITE_VERSION = "SQLite ";

/** Names everything in a service that a group enables with an entry before it uses it. The names are stored in the log. */
export function capabilitiesOf(service: ReplicatedService, shard: number): string[] {
  const { shards, shardBy = "input", state } = service;
  return [
    `state in ${state === "sqlite" ? "SQLite" : "memory"}`,
    shards === 1 ? "one shard" : `shard ${shard} of ${shards} by ${shardBy}`,
    CHECKED,
    EFFECTS,
    ...service.migrations.map(migrationCapability),
    ...Object.entries(service.methods).map(([name, method]) => methodCapability(name, method)),
  ];
}

export function methodCapability(name: string, { kind, id = name }: Method): string {
  return `${kind} ${id}`;
}

/** A function has no checksum, because bundlers change its text. */
export function migrationCapability(migration: unknown, at: number): string {
  return `migration ${at + 1}${typeof migration === "string" ? ` (checksum ${checksumOf(migration)})` : ""}`;
}

/** What a member announces beside its capabilities. These names are only compared, and never enabled. */
export function factsOf({ migrations, methods }: ReplicatedService): string[] {
  const sources = migrations.flatMap((migration, at) =>
    typeof migration === "string"
      ? []
      : `${sourceOf(migrationCapability(migration, at))}${checksumOf(String(migration))}`,
  );
  const writes = Object.values(methods).flatMap(({ kind, run }) =>
    kind === "write" ? String(run) : [],
  );
  return [...sources, sourceOf("the writes") + checksumOf(writes.join())];
}

/** Compares what two members announce. It does not detect a change in a function or a constant that a write uses. */
export function isSameCode(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each) => b.includes(each));
}

/** Whether a member has a capability in the same form. A migration function that is being corrected has two texts for a while. */
export function hasSame(
  theirs: readonly string[],
  own: readonly string[],
  capability: string,
): boolean {
  const source = theirs.find((each) => each.startsWith(sourceOf(capability)));
  return theirs.includes(capability) && (source === undefined || own.includes(source));
}

function sourceOf(capability: string): string {
  return `source of ${capability}: `;
}

/** Ignores whitespace, which formatters and checkouts change. */
function checksumOf(text: string): string {
  return crc32(text.replaceAll(/\s+/gu, "")).toString(16);
}

export function isMigration(capability: string): boolean {
  return capability.startsWith("migration ");
}

export function isMethod(capability: string): boolean {
  return /^(?:read|write|version) /u.test(capability);
}

/** The enabled capabilities without which this version of the service must not use the data. */
export function missingIn(own: readonly string[], enabled: readonly string[]): string[] {
  const hasEffects = enabled.includes(EFFECTS);
  const migrations = own.filter((each) => isMigration(each)).length;
  const mayLack = (capability: string): boolean => {
    if (isMigration(capability)) {
      // A version may lack later migrations, but it must not have changed one.
      return hasEffects && Number(capability.split(" ")[1]) > migrations;
    }
    if (!isMethod(capability)) {
      return false;
    }
    return (
      hasEffects || capability.startsWith("read ") || own.includes(parseVersion(capability)[1])
    );
  };
  return enabled.filter((each) => !own.includes(each) && !mayLack(each));
}

/** Up to 0.6.0, a write could have numbered versions, which the log enabled one after the other. */
export function parseVersion(capability: string): [number: number, method: string] {
  const [, number = "1", method = capability] = /^version (\d+) of (.*)$/su.exec(capability) ?? [];
  return [Number(number), method];
}

/** How a version of the service relates to the applied migrations. */
export const Fit = { older: 0, newer: 1, exact: 2 } as const;
export type Fit = (typeof Fit)[keyof typeof Fit];

export function fitOf(capabilities: readonly string[], enabled: ReadonlySet<string>): Fit {
  const applied = [...enabled].filter((each) => isMigration(each));
  if (!applied.every((each) => capabilities.includes(each))) {
    return Fit.older;
  }
  const count = capabilities.filter((each) => isMigration(each)).length;
  return count === applied.length ? Fit.exact : Fit.newer;
}
