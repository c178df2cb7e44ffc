/** Counters of a log since it was opened, for metrics. */
export interface LogCounters {
  /** Completed flushes. Each is one write and, unless syncs are disabled, one sync. */
  flushes: number;
  /** Record bytes in those flushes. */
  flushedBytes: number;
  /** Raft writes that those flushes completed. */
  writes: number;
  /** Segments deleted by compaction, and how many of their files were reused. */
  droppedSegments: number;
  recycledSegments: number;
}

export function newLogCounters(): LogCounters {
  return { flushes: 0, flushedBytes: 0, writes: 0, droppedSegments: 0, recycledSegments: 0 };
}
