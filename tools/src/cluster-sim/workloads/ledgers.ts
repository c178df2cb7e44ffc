// The same ledger as a SQLite service and as a state machine in memory.
import { connect as connectKv } from "@dt/kv";
import { createGroupClient, createStateMachine } from "@dt/raft";
import { addService, jsonService, unary } from "@dt/rpc";
import { registerGroupKind } from "@dt/server";
import { connect, defineService, serviceKind } from "@dt/service";
import * as z from "zod";
import { staleResults } from "../checks/freshness.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Application, Call, Workload } from "./application.ts";

/** The value fills the log, and the state stays small. */
const ENTRY = z.tuple([z.int(), z.string()]);

interface Ledger {
  /** Resolves with the position of the entry, from 1. */
  append(entry: [id: number, value: string]): Promise<number>;
  count(isFromReplica: boolean): Promise<number>;
  /** A service asks its replicas in turn. `Invariants` compares those of the state machine. */
  ids(): Promise<number[]>;
}

const SERVICE = defineService({
  name: "ledger",
  groupId: 50,
  database: "sqlite",
  migrations: ["CREATE TABLE entries (position INTEGER PRIMARY KEY, id INTEGER, bytes INTEGER)"],
  methods: ({ write, read }) => ({
    append: write(ENTRY, (db, [id, value]) =>
      Number(db.run`INSERT INTO entries VALUES (NULL, ${id}, length(${value}))`.lastInsertRowid),
    ),
    count: read((db) => Number(db.get`SELECT count(*) AS n FROM entries`?.["n"])),
    ids: read((db) =>
      db.all<{ id: number }>`SELECT id FROM entries ORDER BY position`.map(({ id }) => id),
    ),
  }),
});

const MACHINE = { name: "machine", groupId: 200 };
const MACHINE_CALLS = jsonService("Ledger", {
  append: unary(ENTRY).returns<number>(),
  ids: unary(z.null()).returns<number[]>(),
  count: unary(z.boolean()).returns<number>(),
});

function registerMachine(): void {
  registerGroupKind(MACHINE.name, () => {
    const ledger = createStateMachine({
      state: { ids: [] as number[] },
      apply: ({ ids }, [id]: z.infer<typeof ENTRY>) => ids.push(id),
    });
    return {
      stateMachine: ledger,
      commands: (table) =>
        addService(table, MACHINE_CALLS, {
          append: (entry) => ledger.write(entry),
          ids: () => ledger.read(({ ids }) => ids),
          count: (anyMember) => ledger.read(({ ids }) => ids.length, { anyMember }),
        }),
    };
  });
}

/** Every machine that is added afterwards can run both ledgers. */
export function hostLedgers(cluster: Cluster): void {
  const addMachine = cluster.addMachine.bind(cluster);
  cluster.addMachine = () => {
    const machine = addMachine();
    const { program } = machine;
    machine.program = () => {
      registerGroupKind(SERVICE.name, serviceKind(SERVICE));
      registerMachine();
      return program();
    };
    return machine;
  };
}

/** Needs `hostLedgers`. */
export const service: Workload = ledgerLoad(
  SERVICE.name,
  SERVICE.groupId,
  async (endpoints, options) => {
    const client = await connect(SERVICE, endpoints, options);
    return {
      append: (entry) => client.append(entry),
      count: (replica) => client.count(undefined, { replica }),
      ids: () => client.ids(undefined, { replica: true }),
    };
  },
);

/** Needs `hostLedgers`. */
export const machine: Workload = ledgerLoad(
  MACHINE.name,
  MACHINE.groupId,
  async (endpoints, options) => {
    const { raft } = await connectKv(endpoints, options);
    const client = createGroupClient(MACHINE_CALLS, raft, {
      groupId: MACHINE.groupId,
      session: true,
    });
    return {
      append: (entry) => client.append(entry),
      count: (anyMember) => client.count(anyMember, { idempotent: true, anyMember }),
      ids: () => client.ids(null, { idempotent: true }),
    };
  },
);

/** Two clients append in sessions. Each write must be stored once, at the position that it returned, and reads must be fresh. */
function ledgerLoad(
  kind: string,
  groupId: number,
  open: (endpoints: string, options: ReturnType<Application["options"]>) => Promise<Ledger>,
): Workload {
  return async (app, random) => {
    const { cluster } = app;
    const writes = new Map<number, Call<number>>();
    const counts: Call<number>[] = [];
    const replicas = cluster.machines.length > 2 ? random.pick([2, 3, 3]) : 3;
    await cluster.complete(
      `cluster add-group --kind ${kind} --id ${groupId} --replicas ${replicas}`,
      /exists/u,
    );
    if (replicas > cluster.machines.length) {
      // The group would otherwise keep its size when the cluster grows.
      await cluster.complete(`cluster set-replicas ${replicas} --group ${groupId} --yes`);
    }
    for (const name of [`${kind}-1`, `${kind}-2`]) {
      const [appends, reads] = [
        app.activity(`writes of ${name}`, kind),
        app.activity(`reads of ${name}`, kind),
      ];
      await app.client(name, async () => {
        const ledger = await open(cluster.endpoints, app.options(random));
        const append = (): Promise<unknown> => {
          const id = cluster.world.nextId();
          return app.call(
            appends,
            () => ledger.append([id, app.newValue(random)]),
            (call) => writes.set(id, call),
          );
        };
        app.repeat(3000, () => app.burst(random, append));
        app.repeat(2000, async () => {
          await append();
          counts.push(await app.call(reads, () => ledger.count(random.chance(0.5))));
        });
      });
    }
    app.leaderReads.push(async (endpoint) => {
      const ledger = await open(endpoint, cluster.login("app"));
      counts.push(await app.call(null, () => ledger.count(false)));
    });

    const isKept = (call: Call<number>): boolean =>
      call.outcome === "ok" && !cluster.losses.covers(kind, call);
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
        const ledger = await open(cluster.endpoints, cluster.login("app"));
        const copies = await Promise.all(cluster.machines.map(() => ledger.ids()));
        return [
          ...new Set(copies.flatMap(wrongRows)),
          ...(new Set(copies.map(String)).size > 1 ? ["the replicas have different rows"] : []),
          ...staleResults("the count", [...writes.values(), ...counts].filter(isKept)),
        ];
      });
  };
}
