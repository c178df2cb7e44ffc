const MAX_CAUSES = 8;
/** SQLITE_FULL and SQLITE_IOERR_SHMSIZE, as `node:sqlite` reports them. */
const SQLITE_CODES: ReadonlySet<unknown> = new Set([13, 4874]);
/** The codes of Node, better-sqlite3 and PostgreSQL. */
const CODES: ReadonlySet<unknown> = new Set(["ENOSPC", "EDQUOT", "SQLITE_FULL", "53100"]);

/** Whether a store's error or one of its causes reports a full disk. A failed sync does not count, because it may have lost data. */
export function lacksSpace(error: unknown, depth: number = 0): boolean {
  if (typeof error !== "object" || error === null || depth === MAX_CAUSES) {
    return false;
  }
  const { code, errcode, syscall, cause } = error as NodeJS.ErrnoException & { errcode?: number };
  return (
    syscall?.endsWith("sync") !== true &&
    (CODES.has(code) || SQLITE_CODES.has(errcode) || lacksSpace(cause, depth + 1))
  );
}
