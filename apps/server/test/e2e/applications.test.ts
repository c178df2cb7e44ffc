// Real applications, on loopback, with the configurations of the etcd and Kafka guides.
import { appendFileSync, chownSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { connect } from "@dt/mq";
import { freePorts } from "@dt/raft/testing/internal";
import { findProgram, needs, TIMEOUT_MS, type Requirement } from "@dt/test-kit";
import { expect, test, vi } from "vitest";
import { stringify } from "yaml";
import { ask } from "../monitored-nodes.ts";
import { packaged, startSite, type Site } from "./application-site.ts";

vi.setConfig({ testTimeout: 15 * TIMEOUT_MS });

const PATRONI = packaged("usr/bin/patroni");
const POSTGRES = packaged("usr/lib/postgresql/*/bin/postgres");
const PSQL = packaged("usr/lib/postgresql/*/bin/psql");
const RSYSLOG = packaged("usr/sbin/rsyslogd");
const OMKAFKA = packaged("usr/lib/*/rsyslog/omkafka.so");
const IMFILE = packaged("usr/lib/*/rsyslog/imfile.so");
const NOBODY = 65_534;
/** The applications back off for up to a minute. */
const PATIENT = { timeout: 3 * TIMEOUT_MS, interval: 500 };

function needsFull(what: string, ...paths: (string | null)[]): Requirement {
  return needs(`--full, ${what}`, process.env["DT_FULL"] === "1" && paths.every(Boolean));
}

/** Repeats an attempt until it resolves. */
async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  const results: T[] = [];
  await expect.poll(async () => results.push(await attempt()), PATIENT).toBe(1);
  return results[0] as T;
}

async function startEtcdSite(): Promise<Site> {
  const site = await startSite("etcd");
  await put(site, "ready", "1");
  await site.run("sh", "-ec", site.fromGuide("grant.sh"));
  return site;
}

async function put(site: Site, key: string, value: string): Promise<void> {
  await retry(() => site.run("etcdctl", "put", key, value));
}

async function startPatroni(site: Site, name: string) {
  const [port = 0, apiPort = 0] = await freePorts(2);
  const at = (each: number): object => ({
    listen: `127.0.0.1:${each}`,
    connect_address: `127.0.0.1:${each}`,
  });
  const home = join(site.directory, name);
  mkdirSync(home);
  // PostgreSQL does not run as root.
  const isRoot = process.getuid?.() === 0;
  if (isRoot) {
    chownSync(home, NOBODY, NOBODY);
  }
  const settings = {
    scope: "shop",
    name,
    restapi: at(apiPort),
    watchdog: { mode: "off" },
    bootstrap: { dcs: { loop_wait: 2 }, initdb: ["no-sync"] },
    postgresql: {
      ...at(port),
      bin_dir: dirname(POSTGRES),
      data_dir: join(home, "data"),
      pgpass: join(home, "pgpass"),
      parameters: { unix_socket_directories: "", fsync: "off" },
      basebackup: [{ checkpoint: "fast" }, "no-sync"],
      pg_hba: ["host all,replication all 127.0.0.1/32 trust"],
      authentication: {
        superuser: { username: "postgres" },
        replication: { username: "replicator" },
      },
    },
  };
  const file = site.save(
    `${name}.yml`,
    site.fromGuide("patroni.yml") + stringify(settings, { version: "1.1" }),
  );
  return {
    apiPort,
    stop: site.launch(PATRONI, [file], isRoot ? { uid: NOBODY, gid: NOBODY } : {}),
    sql: (query: string) =>
      site.run(PSQL, "-XAtc", query, `postgresql://postgres@127.0.0.1:${port}`),
  };
}

test(
  "Patroni replicates through dead nodes and a restore, and then fails over",
  needsFull("Patroni, PostgreSQL and etcdctl", PATRONI, POSTGRES, findProgram("etcdctl")),
  async () => {
    const site = await startEtcdSite();
    const members = [await startPatroni(site, "a"), await startPatroni(site, "b")];
    /** Resolves with the primary, which alone accepts a write. */
    const write = (table: string) =>
      Promise.any(
        members.map((member) =>
          member.sql(`CREATE TABLE IF NOT EXISTS ${table} ()`).then(() => member),
        ),
      );
    // Patroni never applies a setting that it receives while PostgreSQL is starting.
    for (const { apiPort } of members) {
      await retry(async () => expect(await ask(apiPort, "/health")).toMatchObject({ status: 200 }));
    }
    await site.throughFailures(async (phase) => {
      // One member writes this setting to dt, and the other receives it through its watch.
      const body = JSON.stringify({ postgresql: { parameters: { "test.phase": phase } } });
      await retry(async () => {
        const { apiPort } = await write(phase);
        expect(await ask(apiPort, "/config", { method: "PATCH", body })).toMatchObject({
          status: 200,
        });
        for (const { sql } of members) {
          expect(await sql(`SELECT current_setting('test.phase'), count(*) FROM ${phase}`)).toBe(
            `${phase}|0`,
          );
        }
        const statuses = await Promise.all(
          members.map(async (each) => (await ask(each.apiPort, "/primary")).status),
        );
        expect(new Set(statuses)).toEqual(new Set([200, 503]));
      });
    });
    await (await retry(() => write("restored"))).stop();
    const promoted = await retry(() => write("promoted"));
    expect(await promoted.sql("SELECT count(*) FROM started, lost, restored")).toBe("0");
  },
);

test(
  "Traefik follows its routes through dead nodes and a restore",
  needsFull("Traefik and etcdctl", findProgram("traefik"), findProgram("etcdctl")),
  async () => {
    const site = await startEtcdSite();
    const [port = 0] = await freePorts(1);
    const settings = {
      global: { checkNewVersion: false, sendAnonymousUsage: false },
      entryPoints: { web: { address: `127.0.0.1:${port}` } },
      ping: { manualRouting: true, entryPoint: "web" },
    };
    const file = site.save("traefik.yml", site.fromGuide("traefik.yml") + stringify(settings));
    site.launch("traefik", [`--configFile=${file}`]);
    const statusOf = async (route: string): Promise<number> =>
      (await ask(port, `/${route}`)).status;
    await site.throughFailures(async (phase) => {
      if (phase === "restored") {
        await expect.poll(() => statusOf("lost"), PATIENT).toBe(404);
      }
      await put(site, `traefik/http/routers/${phase}/service`, "ping@internal");
      await put(site, `traefik/http/routers/${phase}/rule`, `Path("/${phase}")`);
      await expect.poll(() => statusOf(phase), PATIENT).toBe(200);
      expect(await statusOf("started")).toBe(200);
    });
  },
);

test(
  "rsyslog delivers every line through dead nodes and a restore",
  needsFull("rsyslog-kafka and kcat", RSYSLOG, OMKAFKA, findProgram("kcat")),
  async () => {
    const site = await startSite("kafka");
    await using mq = await connect(site.endpoints, site.login);
    await mq.createTopic("logs", { partitions: 3 });
    const acl = new ClusterAcl(site.raft);
    await acl.grant("rsyslog", "write", "logs", "topics");
    await acl.assign("scram:rsyslog", ["rsyslog"]);
    const input = site.save("input.log", "");
    const output = site.fromGuide("rsyslog.conf");
    const file = site.save(
      "rsyslog.conf",
      `global(workDirectory="${site.directory}" net.enableDNS="off" processInternalMessages="on")
    module(load="imfile")
    input(type="imfile" file="${input}" tag="test")
    ${output}`,
    );
    site.launch(RSYSLOG, [
      "-n",
      "-iNONE",
      "-f",
      file,
      "-M",
      `${dirname(IMFILE)}:${dirname(OMKAFKA)}`,
    ]);
    const login = Array.from(output.matchAll(/"([\w.]+=[^"]+)"/gu), ([, each]) => `-X${each}`);
    const kept: string[] = [];
    await site.throughFailures(async (phase) => {
      const lines = Array.from({ length: 100 }, (_, at) => `line-${phase}-${at}`);
      appendFileSync(input, `${lines.join("\n")}\n`);
      await retry(async () => {
        const stored = await site.run(
          "kcat",
          "-Ceq",
          "-tlogs",
          "-b",
          site.addresses.join(),
          ...login,
        );
        const found = new Set(stored.match(/line-\S+/gu));
        expect([...kept, ...lines].filter((line) => !found.has(line))).toEqual([]);
      });
      kept.push(...(phase === "lost" ? [] : lines));
    });
  },
);
