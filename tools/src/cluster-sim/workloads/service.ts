import { registerGroupKind } from "@dt/server";
import { connect, defineService, serviceKind } from "@dt/service";
import * as z from "zod";
import type { Cluster } from "../cluster/cluster.ts";
import type { Call, Workload } from "./application.ts";

const NAME = "ledger";
const LEDGER = defineService({
  name: NAME,
  groupId: 50,
  database: "sqlite",
  migrations: ["CREATE TABLE entries (position INTEGER PRIMARY KEY, id INTEGER, bytes INTEGER)"],
  methods: ({ write, read }) => ({
    // The value fills the log, and the database stays small.
    append: write(z.tuple([z.int(), z.string()]), (db, [id, value]) =>
      Number(db.run`INSERT INTO entries VALUES (NULL, ${id}, length(${value}))`.lastInsertRowid),
    ),
    count: read((db) => Number(db.get`SELECT count(*) AS n FROM entries`?.["n"])),
    ids: read((db) =>
      db.all<{ id: number }>`SELECT id FROM entries ORDER BY position`.map(({ id }) => id),
    ),
  }),
});

/** Every machine that is added afterwards can run the service. */
export function hostService(cluster: Cluster): void {
  const addMachine = cluster.addMachine.bind(cluster);
  cluster.addMachine = () => {
    const machine = addMachine();
    const { program } = machine;
    machine.program = () => {
      registerGroupKind(NAME, serviceKind(LEDGER));
      return program();
    };
    return machine;
  };
}

/** Two clients append to a SQLite table. Each write must be stored once, at its position, and reads must be fresh. Needs `hostService`. */
export const service: Workload = async (app, random) => {
  const { cluster } = app;
  const writes = new Map<number, Call<number>>();
  const counts: Call<number>[] = [];
  const replicas = cluster.machines.length > 2 ? random.pick([2, 3, 3]) : 3;
  await cluster.complete(
    `cluster add-group --kind ${NAME} --id ${LEDGER.groupId} --replicas ${replicas}`,
    /exists/u,
  );
  if (replicas > cluster.machines.length) {
    // The group would otherwise keep its size when the cluster grows.
    await cluster.complete(`cluster set-replicas ${replicas} --group ${LEDGER.groupId} --yes`);
  }
  for (const name of ["ledger-1", "ledger-2"]) {
    await app.spawn(name).run(async () => {
      const open = () => connect(LEDGER, cluster.endpoints, app.options(random));
      let [known, ledger] = [[...cluster.machines], await open()];
      const appends = app.activity(`writes of ${name}`, NAME);
      const reads = app.activity(`reads of ${name}`, NAME);
      app.repeat(500, async () => {
        if (!known.some((machine) => cluster.machines.includes(machine))) {
          // The operator restarts a client whose endpoints are all gone.
          await app.call(null, async () => {
            const old = ledger;
            [known, ledger] = [[...cluster.machines], await open()];
            await old.close();
          });
        }
        const id = cluster.world.nextId();
        writes.set(id, await app.call(appends, () => ledger.append([id, app.newValue(random)])));
        const options = { replica: random.chance(0.5) };
        counts.push(await app.call(reads, () => ledger.count(undefined, options)));
      });
    });
  }

  const isKept = (call: Call<number>): call is Call<number> & { outcome: "ok" } =>
    call.outcome === "ok" && !cluster.losses.covers(NAME, call);
  const staleReads = (): string[] => {
    const kept = [...writes.values(), ...counts].filter(isKept);
    return counts.filter(isKept).flatMap(({ startMs, result }) => {
      const newer = kept.find((each) => each.endMs < startMs && each.result > result);
      return newer
        ? `a read at ${Math.round(startMs)} ms found ${result} of ${newer.result} rows`
        : [];
    });
  };
  const wrongRows = (ids: readonly number[]): string[] =>
    [...writes].flatMap(([id, call]) => {
      const rows = ids.flatMap((each, at) => (each === id ? at + 1 : []));
      return rows.length > Number(call.outcome !== "failed") ||
        (isKept(call) && rows[0] !== call.result)
        ? `write ${id} has the rows [${rows.join()}] after the result ${call.result ?? call.outcome}`
        : [];
    });
  return () =>
    cluster.program(async () => {
      const ledger = await connect(LEDGER, cluster.endpoints, cluster.login("app"));
      // These reads go to the replicas in turn.
      const copies = await Promise.all(
        cluster.machines.map(() => ledger.ids(undefined, { replica: true })),
      );
      return [...new Set(copies.flatMap(wrongRows)), ...staleReads()];
    });
};
