import { isIP, type LookupFunction } from "node:net";
import { NEEDS_LINUX, until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  RpcPool,
  Status,
  type PoolOptions,
  type RpcServer,
  type ServerDeps,
  type ServerOptions,
} from "../src/index.ts";
import { HOLD, NOTE, writeText } from "./support/bodies.ts";
import { Authority } from "./support/certificates.ts";
import { failureOf } from "./support/failure.ts";
import { holdOn, startServer } from "./support/pair.ts";

const WHO = 300;
// Other tests do not use these addresses, so the port of the first is free on the others.
const [A, B, C] = ["127.0.51.1", "127.0.51.2", "127.0.51.3"] as const;

/** Servers on one port, and a resolver that returns `records`. */
class Service {
  records: readonly string[] | Error = [];
  lookups = 0;
  port = 0;

  readonly lookup: LookupFunction = (_host, _options, done) => {
    this.lookups++;
    const { records } = this;
    if (records instanceof Error) {
      setImmediate(done, records, []);
    } else {
      setImmediate(
        done,
        null,
        records.map((address) => ({ address, family: isIP(address) })),
      );
    }
  };

  async start(
    host: string,
    options: ServerOptions = {},
    deps: ServerDeps = {},
  ): Promise<RpcServer> {
    const { server, address } = await startServer(options, deps, { host, port: this.port });
    this.port = (address as { port: number }).port;
    server.commands.on(WHO, (request) => request.reply(writeText, host));
    return server;
  }

  pool(records: readonly string[], options: Partial<PoolOptions> = {}): RpcPool {
    this.records = records;
    const addresses = [{ host: "shop.test", port: this.port }];
    const quick = { reconnectMinMs: 1, reconnectMaxMs: 5, resolveEveryMs: 5 };
    const pool = new RpcPool({ addresses, lookup: this.lookup, ...quick, ...options });
    onTestFinished(() => pool.close());
    return pool;
  }

  /** Resolves when the pool has used the current records. */
  async resolved(): Promise<void> {
    const before = this.lookups;
    await until("more lookups", () => this.lookups > before + 2);
  }
}

/** Waits until the pool has exactly one connection to each host. No call may fail meanwhile. */
async function reaches(pool: RpcPool, hosts: readonly string[]): Promise<void> {
  const failures: unknown[] = [];
  const round = async (): Promise<string[]> => {
    const calls = pool.allEndpoints.map(() =>
      pool.request(WHO).catch((error) => failures.push(error)),
    );
    return (await Promise.all(calls)).map(String).toSorted();
  };
  await expect.poll(round).toEqual(hosts);
  expect(failures).toEqual([]);
}

describe("a pool with a host name", NEEDS_LINUX, () => {
  test("follows the addresses as they come and go, and fails no call", async () => {
    const service = new Service();
    const servers = [await service.start(A), await service.start(B), await service.start(C)];
    const pool = service.pool([A, B]);
    const [first] = pool.endpoints;
    await pool.connect();
    for (const records of [[A, B], [A, B, C], [B, C], [A], [C]]) {
      service.records = records;
      await reaches(pool, records);
    }
    await expect.poll(() => servers.map(({ connections }) => connections.size)).toEqual([0, 0, 1]);
    expect(pool.endpoints).toEqual([first]);
    expect(first?.isConnected).toBe(true);
  });

  test("keeps its connection while DNS fails or names only unreachable servers", async () => {
    const service = new Service();
    await service.start(A);
    const pool = service.pool([A]);
    await pool.connect();
    const { connection } = pool;
    for (const records of [new Error("SERVFAIL"), [], [B]]) {
      service.records = records;
      await service.resolved();
      expect(pool.connection).toBe(connection);
    }
    await service.start(B);
    await reaches(pool, [B]);
  });

  test("completes the calls of a removed address, but does not delay its own close for them", async () => {
    const service = new Service();
    await service.start(A);
    const held = holdOn((await service.start(B)).commands);
    const pool = service.pool([A, B]);
    await pool.connect();
    await reaches(pool, [A, B]);
    const { client } = pool.allEndpoints[1]!;
    const [completed, cut] = [client.request(HOLD), failureOf(client.request(HOLD))];
    await until("the requests", () => held.length === 2);
    service.records = [A];
    await reaches(pool, [A]);
    held[0]?.reply(writeText, "done");
    expect(String(await completed)).toBe("done");
    await pool.close();
    expect((await cut).code).toBe("DT_RPC_CLOSED");
  });

  test("connects although the first address rejects it, and serves pushes from every address", async () => {
    const service = new Service();
    const rejection = { status: Status.notReady, code: "NOT_READY", message: "starting" };
    await service.start(A, {}, { onHandshake: () => rejection });
    const server = await service.start(B);
    const pool = service.pool([A, B]);
    const events: unknown[] = [];
    pool.onConnect((_connection, address) => events.push(address));
    pool.endpoints[0]?.client.commands.on(NOTE, () => void events.push("note"));
    await pool.connect();
    await service.pool([A, B]).connect({ timeoutMs: Infinity });
    await until("the connections", () => server.connections.size === 2);
    server.connections.forEach((connection) => connection.oneWay(NOTE, 0, writeText, ""));
    await expect.poll(() => events).toEqual([{ host: "shop.test", port: service.port }, "note"]);
  });

  test("verifies the name at every address, with the latest certificates", async () => {
    const [ours, old] = [await Authority.create("ours"), await Authority.create("old")];
    const service = new Service();
    const tls = await ours.issue("shop", { hosts: ["shop.test"] });
    await service.start(A, { tls });
    await service.start(B, { tls });
    await service.start(C, { tls: await ours.issue("other", { hosts: [C] }) });
    const pool = service.pool([A, B], { tls: { ca: old.cert } });
    pool.reloadTls({ ca: ours.cert });
    await pool.connect();
    await reaches(pool, [A, B]);
    service.records = [A, B, C];
    await until("the third endpoint", () => pool.allEndpoints.length === 3);
    expect((await failureOf(pool.allEndpoints[2]!.client.connect())).fault).toMatchObject({
      reason: "ERR_TLS_CERT_ALTNAME_INVALID",
    });
  });

  test("treats the two addresses of localhost as one server", async () => {
    const service = new Service();
    await service.start("127.0.0.1");
    const pool = service.pool(["::1", "127.0.0.1"]);
    await pool.connect();
    await service.resolved();
    await reaches(pool, ["127.0.0.1"]);
    expect(pool.endpoints[0]?.client.counters.attemptsFailed).toBe(0);
  });

  test("keeps one connection with resolveEveryMs 0, and reports a name that does not resolve", async () => {
    const service = new Service();
    await service.start(A);
    await service.start(B);
    const pool = service.pool([A, B], { resolveEveryMs: 0 });
    await pool.connect();
    await reaches(pool, [A]);
    expect((await failureOf(service.pool([]).connect({ timeoutMs: 0 }))).fault).toMatchObject({
      code: "DT_RPC_CONNECT",
      errno: "ENOTFOUND",
    });
  });
});
