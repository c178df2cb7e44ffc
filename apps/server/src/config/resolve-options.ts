import { definedFields, errorCodeOf } from "@dt/codec/internal";
import type { ConfigProblem } from "@dt/cluster";
import { FRAME_OVERHEAD_BYTES, groupOptionsOn } from "@dt/cluster/internal";
import type { GroupOptions, ResolvedGroupOptions } from "@dt/raft";
import { resolveGroupOptions } from "@dt/raft/internal";
import { resolveFileLogOptions, type ResolvedFileLogOptions } from "@dt/raft-log-file/internal";
import { RpcServer } from "@dt/rpc";
import { DEFAULTS } from "@dt/rpc/internal";
import { GROUP_LIMIT_KEYS, RPC_LIMIT_KEYS, type RawConfig } from "./schema.ts";
import type { RpcLimits } from "./server-config.ts";

/** The resolved options of the underlying packages. */
export interface PackageOptions {
  readonly group: ResolvedGroupOptions;
  readonly storage: ResolvedFileLogOptions;
  readonly rpc: RpcLimits;
}

const LIMIT_NAMES: ReadonlySet<string> = new Set([...GROUP_LIMIT_KEYS, ...RPC_LIMIT_KEYS]);

/** Upper bound for the headers of a segment, a flush and one record. */
const SEGMENT_OVERHEAD_BYTES = 8192;

/**
 * Has each package validate its options, then checks the constraints between packages. Reports all
 * problems in `problems`. Returns null if a package rejects its options.
 */
export function resolveOptions(
  raft: RawConfig["raft"],
  limits: RawConfig["limits"],
  storage: RawConfig["storage"],
  snapshot: Partial<RawConfig["snapshot"]>,
  problems: ConfigProblem[],
): PackageOptions | null {
  const groupOptions: GroupOptions = {
    ...definedFields(raft),
    ...pick(limits, GROUP_LIMIT_KEYS),
    ...snapshotOptions(snapshot),
  };
  const group = collect("raft", problems, () => resolveGroupOptions(groupOptions));
  const log = collect("storage", problems, () => resolveFileLogOptions(definedFields(storage)));
  const rpc = collect("limits", problems, () => resolveRpc(limits));
  if (group !== null && rpc !== null) {
    checkFrames(group, rpc, problems);
  }
  if (group !== null && log !== null) {
    checkRecords(group, log, problems);
  }
  if (group === null || log === null || rpc === null) {
    return null;
  }
  return { group: groupOptionsOn({ group, rpc }), storage: log, rpc };
}

function checkFrames(
  { maxEntryBytes, maxAppendBytes }: ResolvedGroupOptions,
  { maxFrameBytes = DEFAULTS.maxFrameBytes }: RpcLimits,
  problems: ConfigProblem[],
): void {
  if (maxFrameBytes < maxEntryBytes + FRAME_OVERHEAD_BYTES) {
    problems.push({
      path: "limits.maxFrameBytes",
      message:
        `${maxFrameBytes} is below limits.maxEntryBytes (${maxEntryBytes}) ` +
        `plus ${FRAME_OVERHEAD_BYTES} for headers`,
    });
  }
  if (maxFrameBytes < maxAppendBytes + FRAME_OVERHEAD_BYTES) {
    problems.push({
      path: "raft.maxAppendBytes",
      message:
        `${maxAppendBytes} plus ${FRAME_OVERHEAD_BYTES} for headers ` +
        `exceeds limits.maxFrameBytes (${maxFrameBytes})`,
    });
  }
}

function checkRecords(
  { maxEntryBytes }: ResolvedGroupOptions,
  { segmentBytes }: ResolvedFileLogOptions,
  problems: ConfigProblem[],
): void {
  if (segmentBytes < maxEntryBytes + SEGMENT_OVERHEAD_BYTES) {
    problems.push({
      path: "storage.segmentBytes",
      message:
        `${segmentBytes} is below limits.maxEntryBytes (${maxEntryBytes}) ` +
        `plus ${SEGMENT_OVERHEAD_BYTES} for headers`,
    });
  }
}

/**
 * Byte budget for each tail entry. An entry of coalesced puts has 32 KiB, so a count limit alone would allow gigabytes.
 */
const TAIL_ENTRY_BYTES = 10 << 10;

/** The schema has checked the ranges, and invalid values are absent here. */
function snapshotOptions({
  everySeconds,
  everyBytes,
  everyEntries,
  keep,
  tailEntries,
}: Partial<RawConfig["snapshot"]>): GroupOptions {
  return definedFields({
    snapshotEveryMs: everySeconds === undefined ? undefined : everySeconds * 1000,
    snapshotEveryBytes: everyBytes,
    snapshotEveryEntries: everyEntries,
    snapshotKeep: keep,
    snapshotTailEntries: tailEntries,
    snapshotTailBytes:
      tailEntries === undefined
        ? undefined
        : Math.min(tailEntries * TAIL_ENTRY_BYTES, Number.MAX_SAFE_INTEGER),
  });
}

function resolveRpc(limits: RawConfig["limits"]): RpcLimits {
  const options: RpcLimits = Object.freeze(pick(limits, RPC_LIMIT_KEYS));
  // The server's constructor validates the options. This server never listens.
  void new RpcServer(options);
  return options;
}

/** Returns null, and adds the problems, if a package rejects the options of a section. */
function collect<T>(section: string, problems: ConfigProblem[], resolve: () => T): T | null {
  try {
    return resolve();
  } catch (error) {
    if (!errorCodeOf(error).endsWith("_OPTIONS")) {
      throw error;
    }
    addProblems((error as { fault: { problems: string[] } }).fault.problems, section, problems);
    return null;
  }
}

/** A package's problems start with the option name. This adds the option's section. */
function addProblems(found: readonly string[], section: string, problems: ConfigProblem[]): void {
  for (const text of found) {
    const colon = text.indexOf(": ");
    const name = text.slice(0, colon);
    problems.push({
      path: `${LIMIT_NAMES.has(name) ? "limits" : section}.${name}`,
      message: text.slice(colon + 2),
    });
  }
}

type Defined<T> = { [K in keyof T]: Exclude<T[K], undefined> };

function pick<T extends object, K extends keyof T & string>(
  options: T,
  keys: readonly K[],
): Partial<Defined<Pick<T, K>>> {
  return definedFields(
    Object.fromEntries(keys.map((key) => [key, options[key]])) as unknown as Pick<T, K>,
  );
}
