/** A value for a placeholder. A boolean is stored as 1 or 0, and undefined as NULL. */
export type SqlValue = string | number | bigint | boolean | Uint8Array | null | undefined;

/** One SQL statement: a tagged template, whose values become placeholders, or text with a `?` for each value. */
export type Query = [sql: TemplateStringsArray | string, ...values: SqlValue[]];

/** The state of a service in SQLite, as its methods receive it. It is valid only until the method returns. */
export interface Database {
  /** Returns the first row, or undefined if there is none. */
  get<Row = Record<string, string | number | null>>(...query: Query): Row | undefined;
  /** Returns all rows. */
  all<Row = Record<string, string | number | null>>(...query: Query): Row[];
  /** Returns the number of changed rows, and the last rowid that this call has inserted, or else 0. Reading a rowid above 2^53 throws. */
  run(...query: Query): { readonly changes: number; readonly lastInsertRowid: number };
}

/** The `Database` that dt passes to methods and migrations. It has more functions, which a substitute in a test need not implement. */
export interface SqliteDatabase extends Database {
  /** Returns all rows as arrays. Unlike `all`, it keeps columns that have the same name, as in a join. */
  values<Row = (string | number | null)[]>(...query: Query): Row[];
}
