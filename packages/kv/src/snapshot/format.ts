/**
 * The snapshot format of a tree. All numbers are big-endian.
 *
 * ```
 *  0  4  magic "DTKV"      4  2  version, 1      6  2  0      8  8  revision of the tree
 * then for every node except the root, in unspecified order:
 *  0  1  kind: 1 value, 2 directory
 *  1  2  key length        3  4  record length   7  .. key, without a leading slash · record (store/record.ts)
 * at the end:
 *  0  1  0                 1  8  number of nodes
 * ```
 *
 * From TXN_LEVEL on, the leases precede the nodes. Their parts have a node header and an empty key:
 *
 * ```
 * kind 6, record:  0  8  lease entry count      8  8  repeated
 * kind 7, record:  0  8  generation of a lease  8  8  repeated   16  8  id   24  8  time to live   32  8  remaining, in ms
 * ```
 *
 * From feature level 5 on, a lease that cannot be renewed has kind 9 instead of 7.
 *
 * The history limits precede the leases, unless they are the defaults:
 *
 * ```
 * kind 8, record:  0  8  revision of the tree   8  8  repeated   16  24  limits (command/keep.ts)
 * ```
 *
 * From DROPPED_DELETES_LEVEL on, a flat store lists the deletes before its history after the leases, oldest first:
 *
 * ```
 * kind 10, no key, record:  0  8  the revision from which the list is complete   8  8  repeated
 * kind 11, key, record:     0  8  revision of the delete                         8  8  repeated
 * ```
 *
 * From HISTORY_LEVEL on, a node with a lease has 16 added to its kind. The 8-byte lease ID follows its record and
 * counts toward the record length. The history, if any, follows the nodes, in parts with a node header:
 *
 * ```
 * kind 3, no key, record:  0  8  floor             8  8  revision of the tree     16  8  number of changes
 * then for every change, newest first:
 *   kind 4 (value) or 5 (directory), plus 32 for a deletion · key
 *   the previous record, or the change's revision twice if the key was absent
 *   lease, as above · u64 number of revisions after the change · u64 time
 * ```
 *
 * Adding a constant to the first two fields of every record therefore shifts all revisions of the tree.
 *
 * From DIRECTORY_LEVEL on, the cluster metadata follows in the same format. The snapshot store adds checksums.
 */
export const MAGIC = 0x4454_4b56;
export const VERSION = 1;
export const HEADER_BYTES = 16;
export const NODE_HEADER_BYTES = 7;
export const END_BYTES = 9;
/**
 * Record sizes of the history header, the lease counter, a lease, the limits, a dropped delete and a new key, and the
 * size of a change's trailer.
 */
export const HISTORY_BYTES = 24;
export const LEASES_BYTES = 16;
export const LEASE_RECORD_BYTES = 40;
export const LIMITS_BYTES = 40;
export const DROPPED_BYTES = 16;
export const CREATED_BYTES = 16;
export const CHANGE_TAIL_BYTES = 16;

export const SnapshotNodeKind = {
  end: 0,
  value: 1,
  directory: 2,
  history: 3,
  changedValue: 4,
  changedDirectory: 5,
  leases: 6,
  lease: 7,
  limits: 8,
  unrenewableLease: 9,
  droppedDeletes: 10,
  droppedDelete: 11,
} as const;

/** Added to a kind. */
export const LEASED = 16;
export const DELETED = 32;

/** Returns a kind without its flags. */
export function plainKind(kind: number): number {
  return kind & ~(LEASED | DELETED);
}
