import { Appender } from "./append/appender.ts";
import { type LogCounters, newLogCounters } from "./append/log-counters.ts";
import { openFilled } from "./append/segment-filler.ts";
import { SegmentWriter } from "./append/segment-writer.ts";
import { segmentsPath, statusPath } from "./directory/log-directory.ts";
import type { StatusFile } from "./directory/status-file.ts";
import type { FileSystem } from "./fs/file-system.ts";
import type { LogIdentity } from "./format/log-identity.ts";
import { LogError } from "./log-error.ts";
import type { ResolvedFileLogOptions } from "./options.ts";
import { FileCache } from "./read/file-cache.ts";
import { LogReader } from "./read/log-reader.ts";
import { HeadDropper, type LogClock } from "./segment/head-dropper.ts";
import { HintWriter } from "./segment/hint-writer.ts";
import type { Segment } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment-list.ts";
import { DIRECT_SYNC } from "./journal/flush-sync.ts";
import type { SharedJournal } from "./journal/shared-journal.ts";
import { backgroundOf } from "./fs/background.ts";

/** The components of an open log. */
export interface LogParts {
  readonly segments: SegmentList;
  readonly status: StatusFile;
  readonly files: FileCache;
  readonly hints: HintWriter;
  readonly reader: LogReader;
  readonly writer: SegmentWriter;
  readonly appender: Appender;
  readonly head: HeadDropper;
  readonly counters: LogCounters;
}

/** The dependencies of a log's components. */
export interface LogContext extends LogIdentity {
  /** The group's own directory. */
  readonly directory: string;
  readonly fileSystem: FileSystem;
  readonly clock: LogClock;
  /** Shared with the other logs of the data directory. Null for a standalone log. */
  readonly journal: SharedJournal | null;
}

/** Assembles the components of a recovered log. Nothing is left open if it throws. */
export async function openParts(
  context: LogContext,
  options: ResolvedFileLogOptions,
  segments: SegmentList,
  status: StatusFile,
): Promise<LogParts> {
  const { directory, groupId, storeId, fileSystem, clock, journal } = context;
  const { segmentBytes, durability, readerFiles, retainBytes, retainMs, dropDelayMs } = options;
  const { onFlush } = options;
  const isSynced = durability === "fsync";
  const files = new FileCache(fileSystem, readerFiles);
  const hints = new HintWriter(backgroundOf(fileSystem));
  // Removing the hint makes the next open scan the whole segment and repair the corruption.
  const reader = new LogReader(
    segments,
    files,
    (segment) => hints.remove(segment),
    (segment, from, to) => writer.tailOf(segment, from, to),
  );
  const counters = newLogCounters();
  const onBroken = (cause: Error): void => {
    const file = segments.last.path;
    const fault = { code: "DT_LOG_POISONED", file, operation: "sync" } as const;
    appender.fail(new LogError(fault, { cause }));
  };
  const current = await openFilled(fileSystem, segments.last.path);
  const writer: SegmentWriter = new SegmentWriter(
    {
      fileSystem,
      directory: segmentsPath(directory),
      identity: { groupId, storeId },
      segmentBytes,
      isSynced,
      sync: journal?.participant(groupId, onBroken) ?? DIRECT_SYNC,
      segments,
      onInstalled: (sealed, replaced) => {
        dropFiles(files, replaced);
        if (segments.all.includes(sealed)) {
          hints.write(sealed);
        }
        head.poke();
      },
      onSpareTaken: () => head.poke(),
      onBroken: (error) => appender.fail(error),
    },
    current,
  );
  const appender: Appender = new Appender({
    segments,
    segmentBytes,
    isSynced,
    status,
    statusPath: statusPath(directory),
    reader,
    writer,
    counters,
    clock,
    onFlush,
    onFull: () => head.makeSpace(),
  });
  const head: HeadDropper = new HeadDropper({
    fileSystem: backgroundOf(fileSystem),
    segments,
    files,
    retention: { retainBytes, retainMs, dropDelayMs },
    clock,
    raiseHead: (headIndex, done) => appender.raiseHead(headIndex, done),
    wantsSpare: (segment) => writer.wantsSpare(segment),
    onSpare: () => writer.recycle(),
    counters,
  });
  return { segments, status, files, hints, reader, writer, appender, head, counters };
}

/** These paths now refer to other files or no longer exist. */
function dropFiles(files: FileCache, replaced: readonly Segment[]): void {
  for (const segment of replaced) {
    files.drop(segment.path);
  }
}
