// A bank on dt/service in several versions, run as a process. The first version also runs on the build of 0.3.0.
import { randomUUID } from "node:crypto";
import { pathToFileURL } from "node:url";
import type * as Service from "@dt/service";
import * as z from "zod";

export interface BankOptions {
  /** The entry point of `dt/service`. */
  readonly library: string;
  readonly version: keyof typeof VERSIONS;
  readonly members: string;
  readonly nodeId: number;
  readonly dataDir: string;
}

const TABLES = `
  CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL) STRICT;
  CREATE TABLE transfers (position INTEGER PRIMARY KEY, id INTEGER NOT NULL, payer INTEGER REFERENCES accounts ON DELETE CASCADE,
    payee INTEGER, amount INTEGER, balance INTEGER) STRICT;
  INSERT INTO accounts VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0)`;
/** 0.3.0 cannot add a column to a STRICT table, so it logs a failed attempt. */
const RECEIPT = "ALTER TABLE transfers ADD receipt TEXT";
const REBUILD = `
  CREATE TABLE new_accounts (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL, changed REAL) STRICT;
  INSERT INTO new_accounts SELECT id, balance, NULL FROM accounts;
  DROP TABLE accounts; ALTER TABLE new_accounts RENAME TO accounts`;
const FAILING = "CREATE UNIQUE INDEX payers ON transfers (payer)";
const RENAME =
  "CREATE INDEX payers ON transfers (payer); ALTER TABLE transfers RENAME receipt TO voucher; ANALYZE";

const VERSIONS = {
  inputs: { migrations: [TABLES] },
  switched: { migrations: [TABLES] },
  receipts: { migrations: [TABLES, RECEIPT], column: "receipt" },
  rebuilt: { migrations: [TABLES, RECEIPT, REBUILD], column: "receipt" },
  failing: { migrations: [TABLES, RECEIPT, REBUILD, FAILING], column: "receipt" },
  renamed: { migrations: [TABLES, RECEIPT, REBUILD, RENAME], column: "voucher" },
} as const;

const TRANSFER = z.object({ id: z.int(), payer: z.int(), payee: z.int(), amount: z.int() });
export type Transfer = z.infer<typeof TRANSFER>;

const { library, version, ...options } = JSON.parse(process.argv[2] ?? "") as BankOptions;
const { defineService, serve } = (await import(pathToFileURL(library).href)) as typeof Service;
const { migrations, column } = { column: null, ...VERSIONS[version] };

const methods = ({ write, read }: Service.StateBuilders<Service.Database>) => ({
  // The balances are computed outside SQL, so a write that is applied to another state creates money.
  transfer: write(TRANSFER, (db, { id, payer, payee, amount }) => {
    const add = (account: number, change: number): number => {
      const balance =
        Number(db.get`SELECT balance FROM accounts WHERE id = ${account}`?.["balance"]) + change;
      void db.run`UPDATE accounts SET balance = ${balance} WHERE id = ${account}`;
      return balance;
    };
    add(payee, amount);
    const balance = add(payer, -amount);
    const position =
      db.run`INSERT INTO transfers (id, payer, payee, amount, balance) VALUES (${id}, ${payer}, ${payee}, ${amount}, ${balance})`
        .lastInsertRowid;
    if (column !== null) {
      db.run(`UPDATE transfers SET ${column} = ? WHERE position = ?`, randomUUID(), position);
    }
    if (migrations.length > 2) {
      void db.run`UPDATE accounts SET changed = ${performance.now()} + random() % 10 WHERE id = ${payer}`;
    }
    return position;
  }),
  last: read((db) =>
    db.get(`SELECT position, ${column ?? "NULL"} AS extra FROM transfers ORDER BY position DESC`),
  ),
});

const definition = { name: "bank", migrations, methods };
// Only 0.6.0 runs the version "inputs".
const Bank =
  version === "inputs"
    ? defineService({
        ...definition,
        ...({ state: "sqlite" } as unknown as { database: "sqlite" }),
      })
    : defineService({ ...definition, database: "sqlite" });
const error = (facts: { err?: unknown; reason?: unknown }, message: string): void =>
  void process.send?.(`${message}: ${String(facts.err ?? facts.reason)}`);
const node = await serve(Bank, { ...options, logger: { debug() {}, info() {}, warn() {}, error } });
process.once(
  "SIGTERM",
  () => void node.close().finally(() => process.kill(process.pid, "SIGKILL")),
);
// 0.3.0 has no readiness signal. The failing version is deployed although it is never ready.
if (version !== "failing") {
  await (node as Partial<typeof node>).ready?.({ timeoutMs: 50_000 });
}
process.send?.("ready");
if (version === "switched") {
  await node.ready({ upgraded: true }).then(
    () => process.send?.("switched"),
    () => {},
  );
}
