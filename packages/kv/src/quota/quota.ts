/** A limit on the contents of a directory. */
export interface KvQuota {
  /** The directory, or "" for the whole tree. */
  readonly prefix: string;
  /** Maximum number of values below the directory, or null for no limit. */
  readonly maxKeys: number | null;
  /** Maximum total bytes of those values and their keys, or null for no limit. */
  readonly maxBytes: number | null;
}
