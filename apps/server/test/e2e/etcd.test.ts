import { execFile, spawn } from "node:child_process";
import { connect, constants, type ClientHttp2Stream, type OutgoingHttpHeaders } from "node:http2";
import { promisify } from "node:util";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test, vi } from "vitest";
import { ask } from "../monitored-nodes.ts";
import { startWithEndpoint } from "./endpoint-cluster.ts";
import { watchWithLeader } from "./leader-watch.ts";
import { needPrograms } from "./need-programs.ts";
import { startEtcd } from "./start-etcd.ts";
import { TIMEOUT_MS, waitFor } from "./wait-for.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

const run = promisify(execFile);

const PATIENT = ["--dial-timeout", "60s", "--command-timeout", "60s"];

/** What etcdctl prints and ends with. */
async function etcdctl(
  address: string,
  args: readonly string[],
  input: string = "",
): Promise<string> {
  const running = run("etcdctl", ["--endpoints", address, ...PATIENT, ...args], {
    env: { ...process.env, ETCDCTL_API: "3" },
  });
  running.child.stdin?.end(input);
  const { stdout, stderr, code } = await running.then(
    (done) => ({ ...done, code: 0 }),
    (error: { stdout: string; stderr: string; code: number }) => error,
  );
  // Newer ones write errors as JSON, with the address in it.
  const error = /"error":"(?<text>.*?)"\}|Error: (?<plain>.*)/u.exec(stderr)?.groups ?? {};
  return `${stdout}${error["text"] ?? error["plain"] ?? ""}[${code}]`;
}

const COMMANDS: readonly (readonly [args: readonly string[], input?: string])[] = [
  [["put", "/a", "1"]],
  [["put", "/a/b", "2"]],
  [["put", "a//b", "3"]],
  [["get", "/a"]],
  [["get", "/", "--prefix"]],
  [["get", "", "--prefix", "--keys-only"]],
  [["get", "/a", "/b", "--limit", "1"]],
  [["get", "a", "--from-key"]],
  [["get", "/", "--prefix", "--order", "DESCEND", "--sort-by", "CREATE"]],
  [["put", "/a", "4", "--prev-kv"]],
  [["get", "/a", "--rev", "2"]],
  [["get", "/a", "--rev", "1000"]],
  [["get", "nothing"]],
  [["put", "nothing", "--ignore-value"]],
  [["put", "x", "1", "--lease", "123"]],
  [["txn"], 'value("/a") = "4"\n\nput t 1\nget /a\n\nput t 2\n\n'],
  [["txn"], 'version("/a") > "7"\n\nput t 1\n\nget t\ndel t\n\n'],
  [["txn"], "\nput t 1\nput t 2\n\n\n"],
  [["del", "/a", "--prefix", "--prev-kv"]],
  [["del", "nothing"]],
  [["compaction", "4"]],
  [["compaction", "4000"]],
  [["get", "/a", "--rev", "2"]],
  [["lease", "timetolive", "123"]],
  [["lease", "revoke", "123"]],
  [["lock", "name", "echo", "held"]],
  [["endpoint", "health"]],
  [["put", "", "x"]],
  [["put", "q", "x", "--lease", "zz"]],
  [["lease", "keep-alive", "77", "--once"]],
  [["watch", "k", "--rev", "1"]],
  [["alarm", "list"]],
  [["defrag"]],
];

test("etcdctl prints the same as with etcd", async (context) => {
  needPrograms(context, "etcd", "etcdctl");
  const etcd = await startEtcd(context);
  const { addresses } = await startWithEndpoint("etcd", 1);
  const [own = ""] = addresses;
  for (const [args, input] of COMMANDS) {
    const mine = await etcdctl(own, args, input);
    const theirs = await etcdctl(etcd, args, input);
    const plain = (text: string): string =>
      text
        .replaceAll(own, "ADDRESS")
        .replaceAll(etcd, "ADDRESS")
        .replace(/took = [^ ]*/u, "took")
        .replace(/committed proposal: took .*/u, "committed");
    expect.soft(plain(mine), args.join(" ")).toBe(plain(theirs));
  }
});

/** What etcdctl prints until `lines` are there, and what it ends with when it is interrupted then. */
async function interrupted(
  address: string,
  args: readonly string[],
  lines: number,
  meanwhile: () => Promise<unknown> = async () => null,
): Promise<string> {
  const child = spawn("etcdctl", ["--endpoints", address, ...PATIENT, ...args], {
    env: { ...process.env, ETCDCTL_API: "3" },
    stdio: ["pipe", "pipe", "ignore"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
  const ended = new Promise<string>((resolve) => {
    child.once("exit", (code, signal) => resolve(String(code ?? signal)));
  });
  await waitFor(args.join(" "), async () => {
    await meanwhile();
    return text.split("\n").length > lines ? true : null;
  });
  child.kill("SIGINT");
  return `${text.split("\n").slice(0, lines).join("\n")}[${await ended}]`;
}

test("etcdctl watches, elects and holds a lease as with etcd", async (context) => {
  needPrograms(context, "etcd", "etcdctl");
  const etcd = await startEtcd(context);
  const { addresses } = await startWithEndpoint("etcd", 1);
  const seen: string[][] = [];
  for (const address of [addresses[0] ?? "", etcd]) {
    const granted = await etcdctl(address, ["lease", "grant", "60"]);
    const lease = /lease (?<id>[0-9a-f]+) /u.exec(granted)?.groups?.["id"] ?? "";
    await etcdctl(address, ["put", "k", "1"]);
    await etcdctl(address, ["put", "k", "2", "--lease", lease]);
    await etcdctl(address, ["del", "k"]);
    const texts = [
      await interrupted(address, ["watch", "k", "--rev", "2", "--prev-kv"], 13),
      // Puts until the watch has begun.
      await interrupted(address, ["watch", "k"], 3, () => etcdctl(address, ["put", "k", "v"])),
      await interrupted(address, ["elect", "head", "me"], 2),
      await interrupted(address, ["lease", "keep-alive", lease], 1),
      await etcdctl(address, ["txn", "-i"], 'value("k") = "v"\n\nget k\n\n\n'),
      await etcdctl(address, ["endpoint", "status"]),
      await etcdctl(address, ["member", "list"]),
    ];
    seen.push(
      texts.map((text) =>
        text.replaceAll(/\b(?=[0-9a-f]*\d)[0-9a-f]{9,16}\b/gu, "ID").replaceAll(address, "ADDRESS"),
      ),
    );
  }
  const [mine = [], theirs = []] = seen;
  expect(mine.slice(0, 5)).toEqual(theirs.slice(0, 5));
  const without = (fields: readonly number[], text = ""): string[] =>
    text.split(", ").map((field, at) => (fields.includes(at) ? "OWN" : field));
  // Id, version, size; term, index, applied index.
  const ofStatus = [1, 2, 3, 6, 7, 8];
  expect(without(ofStatus, mine[5])).toEqual(without(ofStatus, theirs[5]));
  expect(mine[5]?.split(", ")[3]).toMatch(/^[1-9][\d.]* [kM]B$/u);
  // Id, name, address for members.
  expect(without([0, 2, 3], mine[6])).toEqual(without([0, 2, 3], theirs[6]));
});

test("etcdctl moves the leader", async (context) => {
  needPrograms(context, "etcdctl");
  const { addresses } = await startWithEndpoint("etcd", 3);
  const all = addresses.join(",");
  const leaderOf = async (): Promise<string> => {
    const response = await fetch(`http://${addresses[0]}/v3/maintenance/status`, {
      method: "POST",
    });
    return ((await response.json()) as { readonly leader: string }).leader;
  };
  expect(await etcdctl(all, ["put", "a", "1"])).toBe("OK\n[0]");
  // A busy machine may take too long for one of them.
  await waitFor("a move", async () => {
    const from = await leaderOf();
    const to = from === "3" ? "1" : "3";
    const text = await etcdctl(all, ["move-leader", to]);
    const isMoved = text === `Leadership transferred from ${from} to ${to}\n[0]`;
    return isMoved && (await leaderOf()) === to ? true : null;
  });
  expect(await etcdctl(all, ["move-leader", "9"])).toContain("bad leader transferee");
});

test("etcdctl brings the keys of an etcd along, and the changes after that", async (context) => {
  needPrograms(context, "etcd", "etcdctl");
  const etcd = await startEtcd(context);
  const { addresses } = await startWithEndpoint("etcd", 1);
  const [own = ""] = addresses;
  const all = (address: string): Promise<string> => etcdctl(address, ["get", "", "--prefix"]);
  const untilAlike = async (): Promise<void> => {
    const wanted = await all(etcd);
    await waitFor("the same keys", async () => ((await all(own)) === wanted ? true : null));
  };
  await etcdctl(etcd, ["put", "/app/color", "blue"]);
  await etcdctl(etcd, ["put", "/app/size", "9"]);
  await interrupted(etcd, ["make-mirror", own], 0, async () => {
    await untilAlike();
    await etcdctl(etcd, ["put", "/app/color", "red"]);
    await etcdctl(etcd, ["del", "/app/size"]);
    await etcdctl(etcd, ["txn"], "\nput x 1\nput y 2\n\n\n");
    await untilAlike();
  });
  expect(await all(own)).toBe("/app/color\nred\nx\n1\ny\n2\n[0]");
});

test("the npm package etcd3 elects one, and the next one when that resigns", async () => {
  const { addresses } = await startWithEndpoint("etcd", 3);
  const elections = addresses.map((address) => {
    const client = new Etcd3({ hosts: `http://${address}` });
    onTestFinished(() => client.close());
    return client.election("head");
  });
  const [first, second, third] = elections;
  if (first === undefined || second === undefined || third === undefined) {
    throw new Error("a client is missing");
  }
  const one = await first.campaign("one").wait();
  const observer = await third.observe();
  onTestFinished(() => observer.cancel());
  expect(observer.leader()).toBe("one");
  await one.proclaim("still one");
  await waitFor("what is new", () => (observer.leader() === "still one" ? true : null));

  const two = second.campaign("two");
  const elected = two.wait();
  let isElected = false;
  two.on("elected", () => (isElected = true));
  await new Promise((resolve) => {
    two.once("_isWaiting", resolve);
  });
  expect([isElected, await second.leader()]).toEqual([false, "still one"]);
  await one.resign();
  await elected;
  await waitFor("the next one", () => (observer.leader() === "two" ? true : null));
  await two.resign();
});

test("the npm package etcd3 stores, watches, locks and elects, at any node", async () => {
  const { addresses } = await startWithEndpoint("etcd", 3);
  const clients = addresses.map((address) => new Etcd3({ hosts: `http://${address}` }));
  onTestFinished(() => clients.forEach((client) => client.close()));
  const [first, second, third] = clients;
  if (first === undefined || second === undefined || third === undefined) {
    throw new Error("a client is missing");
  }
  await first.put("/app/color").value("blue");
  expect(await second.get("/app/color").string()).toBe("blue");

  const watcher = await third.watch().prefix("/app/").create();
  const seen: string[] = [];
  watcher.on("put", ({ key, value }) => seen.push(`${key.toString()}=${value.toString()}`));
  await first.put("/app/color").value("red");
  await second.put("/other").value("1");
  await second.put("/app/size").value("9");
  await waitFor("both changes", () => (seen.length === 2 ? true : null));
  expect(seen).toEqual(["/app/color=red", "/app/size=9"]);
  await watcher.cancel();

  await first.lock("job").do(async () => {
    await expect(second.lock("job").acquire()).rejects.toThrow("lock");
  });
  await second.lock("job").do(() => third.put("/app/job").value("done"));

  const maintain = async (
    path: string,
    body: object,
  ): Promise<{ leader: string; error?: string }> => {
    const url = `http://${addresses[0]}/v3/maintenance/${path}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
    return (await response.json()) as { leader: string; error?: string };
  };
  const { leader } = await maintain("status", {});
  const targetID = leader === "3" ? "1" : "3";
  await waitFor("another leader", async () => {
    await maintain("transfer-leadership", { targetID });
    return (await maintain("status", {})).leader === targetID ? true : null;
  });
  expect((await maintain("transfer-leadership", { targetID: "9" })).error).toBe(
    "etcdserver: bad leader transferee",
  );

  const lease = first.lease(10);
  await lease.put("/app/instance").value("here");
  expect(await third.getAll().prefix("/app/").keys()).toContain("/app/instance");
  await lease.revoke();
  expect(await third.get("/app/instance")).toBeNull();
  const swapped = await second
    .if("/app/color", "Value", "==", "red")
    .then(second.put("/app/color").value("green"))
    .commit();
  expect(swapped.succeeded).toBe(true);
});

test("the npm package etcd3 runs a transaction of its own again when somebody else was faster", async () => {
  const { addresses } = await startWithEndpoint("etcd", 1);
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  await client.put("stock").value(5);
  const seen: (number | null)[] = [];
  await client.stm().transact(async (transaction) => {
    const stock = await transaction.get("stock").number();
    seen.push(stock);
    if (seen.length === 1) {
      await client.put("stock").value(3);
    }
    await transaction.put("stock").value((stock ?? 0) - 1);
    await transaction.put("sold").value(1);
  });
  expect(seen).toEqual([5, 3]);
  expect(await client.getAll().numbers()).toEqual({ stock: 2, sold: 1 });
});

interface HttpResponse {
  readonly error?: string;
  readonly key?: string;
  readonly count?: string;
  readonly leader?: object;
  readonly kv?: { readonly value: string };
}

test("locks and elections are services, too", async () => {
  const { addresses } = await startWithEndpoint("etcd", 1);
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const post = async (path: string, body: object): Promise<HttpResponse> => {
    const response = await fetch(`http://${addresses[0]}/v3/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
    });
    return (await response.json()) as HttpResponse;
  };
  for (const ID of ["16", "17"]) {
    await post("lease/grant", { ID, TTL: "600" });
  }
  const name = encode("job");
  const first = await post("lock/lock", { name, lease: "16" });
  expect(first.key).toBe(encode("job/10"));
  let isLocked = false;
  const second = post("lock/lock", { name, lease: "17" }).then((answer) => {
    isLocked = true;
    return answer;
  });
  const standing = { key: encode("job/"), range_end: encode("job0") };
  await waitFor("the second", async () =>
    (await post("kv/range", standing)).count === "2" ? true : null,
  );
  expect(isLocked).toBe(false);
  await post("lock/unlock", { key: first.key });
  expect((await second).key).toBe(encode("job/11"));

  const head = encode("head");
  expect(await post("election/leader", { name: head })).toMatchObject({
    error: "election: no leader",
  });
  const { leader } = await post("election/campaign", {
    name: head,
    lease: "16",
    value: encode("a"),
  });
  expect(leader).toMatchObject({ name: head, key: encode("head/10"), lease: "16" });
  const next = post("election/campaign", { name: head, lease: "17", value: encode("b") });
  await post("election/proclaim", { leader, value: encode("c") });
  expect((await post("election/leader", { name: head })).kv?.value).toBe(encode("c"));
  await post("election/resign", { leader });
  expect((await next).leader).toMatchObject({ key: encode("head/11") });
  expect(await post("election/proclaim", { leader })).toMatchObject({
    error: "election: not leader",
  });
  expect((await post("election/leader", { name: head })).kv?.value).toBe(encode("b"));
});

test("a watch that wants a leader ends at a member that is cut off", async () => {
  const { cluster, addresses } = await startWithEndpoint("etcd", 3);
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  await client.put("a").value("1");
  const [own = ""] = addresses;
  let answers = 0;
  const ended = watchWithLeader(own, () => answers++);
  await waitFor("the begin", () => (answers > 0 ? true : null));
  await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));
  expect(await ended).toBe("etcdserver: no leader");
  expect(await watchWithLeader(own)).toBe("etcdserver: no leader");
});

test.each(["nothing else", "a watch"])(
  "a call is answered when its client closes the connection behind it, with %s open",
  async (other) => {
    const { addresses } = await startWithEndpoint("etcd", 1);
    const session = connect(`http://${addresses[0]}`);
    onTestFinished(() => session.destroy());
    const closed = new Promise((resolve) => {
      session.once("close", () => resolve("closed"));
    });
    const request = (path: string): ClientHttp2Stream =>
      session.request({
        ":method": "POST",
        ":path": `/etcdserverpb.${path}`,
        "content-type": "application/grpc",
      });
    await new Promise((resolve) => {
      session.once("remoteSettings", resolve);
    });
    const watch = other === "a watch" ? request("Watch/Watch") : null;
    if (watch !== null) {
      watch.write(Buffer.from("00000000080a060a0161120100", "hex"));
      await new Promise((resolve) => {
        watch.once("data", resolve);
      });
    }
    const call = request("KV/Range");
    const status = new Promise((resolve, reject) => {
      call.once("trailers", (trailers) => resolve(trailers["grpc-status"]));
      call.once("error", reject).resume();
    });
    call.end(Buffer.from("00000000060a0161120100", "hex"));
    // Its GOAWAY is sent before the call.
    session.close();
    expect(await status).toBe("0");
    watch?.close(constants.NGHTTP2_CANCEL);
    expect(await closed).toBe("closed");
  },
);

test("clients that give up in the middle, or send nonsense, hurt nobody", async () => {
  const { cluster, addresses } = await startWithEndpoint("etcd", 1);
  const url = `http://${addresses[0]}`;
  const range = Buffer.from("00000000060a0161120100", "hex");
  const watch = Buffer.from("00000000080a060a0161120100", "hex");
  const head = (path: string): OutgoingHttpHeaders => ({
    ":method": "POST",
    ":path": `/etcdserverpb.${path}`,
    "content-type": "application/grpc",
  });
  const client = new Etcd3({ hosts: url });
  onTestFinished(() => client.close());
  await client.put("a").value("x".repeat(100_000));
  for (let round = 0; round < 20; round++) {
    const session = connect(url).on("error", () => {});
    const streams = Array.from({ length: 40 }, (_, at) => {
      const stream = session.request(head(at % 2 === 0 ? "KV/Range" : "Watch/Watch"));
      stream.on("error", () => {});
      stream.write(at % 4 === 3 ? Buffer.from("garbage, and more") : at % 2 === 0 ? range : watch);
      return stream;
    });
    for (const [at, stream] of streams.entries()) {
      if (at % 8 === 0) {
        await new Promise((resolve) => {
          setTimeout(resolve, round % 4);
        });
      }
      stream.close(constants.NGHTTP2_CANCEL);
    }
    session.destroy();
  }
  await client.put("a").value("1");
  expect(await client.get("a").string()).toBe("1");
  expect(cluster.nodes[0]?.isRunning).toBe(true);
});

test("a watch that is read late holds up nobody, and has every change", async () => {
  const { addresses } = await startWithEndpoint("etcd", 1);
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  const end = new AbortController();
  const watched = await fetch(`http://${addresses[0]}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: Buffer.from("big").toString("base64") } }),
    signal: end.signal,
  });
  const count = 50;
  // More than the buffers on the way hold.
  for (let at = 1; at <= count; at++) {
    await client.put("big").value("x".repeat(200_000));
  }
  expect(await client.get("big").string()).toHaveLength(200_000);
  const chunks: Buffer[] = [];
  let lines = 0;
  for await (const chunk of watched.body ?? []) {
    chunks.push(Buffer.from(chunk));
    lines += chunk.filter((byte: number) => byte === 10).length;
    // The first one says that the watch has begun.
    if (lines > count) {
      break;
    }
  }
  const text = Buffer.concat(chunks).toString();
  const versions = [...text.matchAll(/"version":"(?<at>\d+)"/gu)].map((found) => Number(found[1]));
  expect(versions).toEqual(Array.from({ length: count }, (_, at) => at + 1));
  end.abort();
});

test("the gateway takes and gives JSON", async () => {
  const { addresses } = await startWithEndpoint("etcd", 1);
  const url = `http://${addresses[0]}`;
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const post = async (path: string, body: unknown): Promise<[number, object]> => {
    const response = await fetch(`${url}/v3/${path}`, {
      method: "POST",
      body: typeof body === "string" ? body : JSON.stringify(body),
    });
    return [response.status, (await response.json()) as object];
  };
  expect(await (await fetch(`${url}/version`)).json()).toEqual({
    etcdserver: "3.4.0",
    etcdcluster: "3.4.0",
  });
  await post("kv/put", { key: encode("a"), value: encode("1") });
  const [status, found] = await post("kv/range", { key: encode("a"), rangeEnd: encode("b") });
  expect(status).toBe(200);
  expect(found).toMatchObject({
    kvs: [{ key: encode("a"), value: encode("1"), version: "1" }],
    count: "1",
  });
  expect(await post("kv/put", { key: encode("a"), lease: "77" })).toEqual([
    404,
    {
      error: "etcdserver: requested lease not found",
      message: "etcdserver: requested lease not found",
      code: 5,
    },
  ]);
  expect((await post("kv/range", "{"))[0]).toBe(400);
  expect((await post("kv/range", { key: "?" }))[1]).toMatchObject({
    error: 'key: "?" is no base64',
  });
  expect((await post("kv/range", { kee: "" }))[1]).toMatchObject({
    error: "etcdserver: key is not provided",
  });
  expect((await post("nothing", {}))[0]).toBe(404);
  const refused = "etcdserver: not served here; save the cluster with: dt backup save FILE";
  expect(await post("maintenance/snapshot", {})).toMatchObject([501, { error: refused }]);
  const stranger = await fetch(`${url}/v3/kv/range`, {
    method: "POST",
    headers: { origin: "http://elsewhere.example" },
    body: "{}",
  });
  expect(stranger.status).toBe(403);
  const unnamed = await ask(Number(new URL(url).port), "/v3/kv/range", {
    method: "POST",
    headers: { Host: "elsewhere.example" },
    body: "{}",
  });
  expect(unnamed.status).toBe(421);

  const end = new AbortController();
  const watched = await fetch(`${url}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: encode("a") } }),
    signal: end.signal,
  });
  const lines: string[] = [];
  const reading = (async () => {
    for await (const chunk of watched.body ?? []) {
      lines.push(...Buffer.from(chunk).toString().trim().split("\n"));
    }
  })().catch(() => {});
  await waitFor("the begin", () => (lines.length === 1 ? true : null));
  // Patroni decides by the lease who leads.
  await post("lease/grant", { ID: "78", TTL: "60" });
  await post("kv/put", { key: encode("a"), lease: "78" });
  await waitFor("the lease", () => (lines.length === 2 ? true : null));
  expect(JSON.parse(lines[1] ?? "")).toMatchObject({
    result: { events: [{ kv: { lease: "78" } }] },
  });
  await post("kv/deleterange", { key: encode("a") });
  await waitFor("the change", () => (lines.length === 3 ? true : null));
  expect(JSON.parse(lines[2] ?? "")).toMatchObject({
    result: { events: [{ type: "DELETE", kv: { key: encode("a") } }] },
  });
  end.abort();
  await reading;
});
