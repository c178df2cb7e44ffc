// The program that run-query.ts starts. It reads `[path, sql]`, and writes a result in the format of an entry's.
import { text } from "node:stream/consumers";
import { constants, DatabaseSync, type SQLOutputValue } from "node:sqlite";
import { Worker } from "node:worker_threads";
import { checkText, deniedReason } from "../sqlite/sql-rules.ts";
import { QUERY_LIMITS } from "./protocol.ts";

/** Nothing can interrupt SQLite, so another thread ends the process. That also works if the node has crashed. */
const WATCHDOG = `
  const endMs = performance.now() + ${QUERY_LIMITS.ms};
  setInterval(() => {
    if (performance.now() > endMs || process.memoryUsage.rss() > ${QUERY_LIMITS.memoryBytes}) process.kill(process.pid, "SIGKILL");
  }, 10);`;

const watchdog = new Worker(WATCHDOG, { eval: true });
await new Promise((resolve) => watchdog.once("online", resolve));
const [file, query] = JSON.parse(await text(process.stdin)) as [string, string];
// `process.exit` can hang on compiler threads.
process.stdout.write(`${run(file, query)}\n`, () => process.kill(process.pid, "SIGKILL"));

function run(path: string, sql: string): string {
  let denied: string | null = null;
  try {
    const db = new DatabaseSync(path, { readOnly: true, timeout: 1000 });
    db.exec("PRAGMA temp_store = MEMORY; PRAGMA query_only = ON");
    db.setAuthorizer((action, first, second, database) => {
      if (action === constants.SQLITE_PRAGMA && /^(?:integrity|quick)_check$/iu.test(first ?? "")) {
        return constants.SQLITE_OK;
      }
      denied ??= deniedReason(constants, "read", action, first, second, database);
      return denied === null ? constants.SQLITE_OK : constants.SQLITE_DENY;
    });
    checkText(sql, true);
    const statement = db.prepare(sql);
    statement.setReadBigInts(true);
    statement.setReturnArrays(true);
    const rows: string[] = [];
    let bytes = 0;
    for (const row of statement.iterate()) {
      const json = JSON.stringify(Object.values(row).map((value) => toJson(value)));
      bytes += Buffer.byteLength(json) + 1;
      if (bytes > QUERY_LIMITS.resultBytes) {
        return `!${JSON.stringify(["DT_SERVICE_LIMIT", "the result exceeds 4 MiB; add a LIMIT"])}`;
      }
      rows.push(json);
    }
    const columns = JSON.stringify(statement.columns().map(({ name }) => name));
    return `{"columns":${columns},"rows":[${rows.join()}]}`;
  } catch (error) {
    return `!${JSON.stringify(["DT_SERVICE_SQL", denied ?? (error as Error).message])}`;
  }
}

function toJson(value: SQLOutputValue): string | number | null {
  if (value instanceof Uint8Array) {
    return `x'${Buffer.from(value).toString("hex")}'`;
  }
  if (typeof value === "bigint") {
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  }
  return typeof value === "number" && !Number.isFinite(value) ? String(value) : value;
}
