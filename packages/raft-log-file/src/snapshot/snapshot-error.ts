import { CodedError, errorCodeOf } from "@dt/codec/internal";

/** The code and details of a `SnapshotError`. The error reference lists every code and how to handle it. */
export type SnapshotFault =
  /**
   * The store has no snapshot with this id.
   * Remedy: Use another one.
   */
  | { readonly code: "DT_SNAPSHOT_NOT_FOUND"; readonly id: string }
  /**
   * The snapshot is corrupt or unreadable. No corrupt bytes were returned.
   * Remedy: Remove it. Use the previous one, or fetch one from a peer.
   */
  | {
      readonly code: "DT_SNAPSHOT_DAMAGED";
      readonly id: string;
      readonly file: string;
      readonly offset: number;
      readonly reason: string;
    }
  /**
   * The limit of concurrent snapshot writers is reached.
   * Remedy: Retry later.
   */
  | { readonly code: "DT_SNAPSHOT_BUSY"; readonly directory: string; readonly maxWriters: number }
  /**
   * The disk is full. The snapshot was not stored, and earlier snapshots are unchanged.
   * Remedy: Free space, and retry.
   */
  | { readonly code: "DT_SNAPSHOT_NO_SPACE"; readonly file: string }
  /**
   * A file system operation failed. The snapshot was not stored.
   * Remedy: Check the disk, and retry.
   */
  | { readonly code: "DT_SNAPSHOT_IO"; readonly file: string; readonly operation: string }
  /**
   * The store, reader or writer is closed, or the snapshot was aborted.
   * Remedy: Open it again.
   */
  | { readonly code: "DT_SNAPSHOT_CLOSED"; readonly directory: string };

/** An error of the snapshot store. Match on `code`. Foreign files and newer formats cause a `LogError` instead. */
export class SnapshotError extends CodedError<SnapshotFault> {
  override readonly name = "SnapshotError" as const;

  constructor(fault: SnapshotFault, options?: ErrorOptions) {
    super(fault, describe(fault, errorCodeOf(options?.cause)), true, options);
  }
}

function describe(fault: SnapshotFault, causeCode: string): string {
  switch (fault.code) {
    case "DT_SNAPSHOT_NOT_FOUND":
      return `snapshot ${fault.id} does not exist`;
    case "DT_SNAPSHOT_DAMAGED":
      return `snapshot ${fault.id}: ${fault.file} is corrupt at offset ${fault.offset}: ${fault.reason}`;
    case "DT_SNAPSHOT_BUSY":
      return `the limit of ${fault.maxWriters} concurrent snapshot writers is reached in ${fault.directory}`;
    case "DT_SNAPSHOT_NO_SPACE":
      return `no space for ${fault.file}; the snapshot was not stored`;
    case "DT_SNAPSHOT_IO":
      return `${fault.operation} of ${fault.file} failed${causeCode && ` with ${causeCode}`}`;
    case "DT_SNAPSHOT_CLOSED":
      return `${fault.directory} is not open`;
  }
}
