import { isDeepStrictEqual } from "node:util";
import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { startEtcd } from "./start-etcd.ts";
import { startStore } from "./start-store.ts";

type Json = string | number | boolean | null | readonly Json[] | { readonly [name: string]: Json };
type Call = readonly [path: string, body: Json];

const IN_BASE64: ReadonlySet<string> = new Set(["key", "range_end", "value"]);
/** Fields that differ between servers. */
const OWN: ReadonlySet<string> = new Set(["cluster_id", "member_id", "raft_term"]);

/** Converts keys and values, which the tables give as text, to base64. */
function toWire(body: Json, name = ""): Json {
  if (typeof body === "string") {
    return IN_BASE64.has(name) ? Buffer.from(body).toString("base64") : body;
  }
  return change(body, toWire);
}

function toPlain(body: Json, name = ""): Json {
  if (typeof body === "string") {
    return IN_BASE64.has(name) ? Buffer.from(body, "base64").toString() : body;
  }
  return change(body, toPlain);
}

function change(body: Json, each: (part: Json, name?: string) => Json): Json {
  if (Array.isArray(body)) {
    return body.map((part: Json) => each(part));
  }
  return body === null || typeof body !== "object"
    ? body
    : Object.fromEntries(
        Object.entries(body)
          .filter(([name]) => !OWN.has(name))
          .map(([name, part]) => [name, each(part as Json, name)]),
      );
}

async function ask(address: string, [path, body]: Call): Promise<Json> {
  const response = await fetch(`http://${address}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(toWire(body)),
  });
  return [response.status, toPlain((await response.json()) as Json)];
}

const LARGEST = "9223372036854775807";
const ALL = { key: "\0", range_end: "\0" } as const;
const put = (key: string, value = "", more: object = {}): Json => ({
  request_put: { key, value, ...more },
});
const get = (key: string, more: object = {}): Json => ({ request_range: { key, ...more } });
const remove = (key: string, more: object = {}): Json => ({
  request_delete_range: { key, ...more },
});
const many = (count: number): Json[] => Array.from({ length: count }, (_, at) => put(`many/${at}`));

const CALLS: readonly Call[] = [
  ["kv/range", { key: "a" }],
  ["kv/deleterange", { key: "a" }],
  ["kv/put", { key: "a", value: "1" }],
  ["kv/put", { key: "a", value: "2", prev_kv: true }],
  ["kv/put", { key: "b" }],
  ["kv/put", { key: "c/d", value: "4" }],
  ["kv/put", { key: "c", value: "3" }],
  ["kv/put", { key: "" }],
  ["kv/range", {}],
  ["kv/range", ALL],
  ["kv/range", { key: "b", range_end: "\0" }],
  ["kv/range", { key: "a", range_end: "c" }],
  ["kv/range", { key: "c", range_end: "a" }],
  ["kv/range", { ...ALL, limit: "2" }],
  ["kv/range", { ...ALL, limit: "4" }],
  ["kv/range", { ...ALL, limit: "2", count_only: true }],
  ["kv/range", { ...ALL, keys_only: true }],
  ["kv/range", { ...ALL, revision: "3" }],
  ["kv/range", { ...ALL, revision: "3", limit: "1" }],
  ["kv/range", { key: "a", revision: "99" }],
  ["kv/range", { ...ALL, min_mod_revision: "4" }],
  ["kv/range", { ...ALL, max_mod_revision: "4", limit: "1" }],
  ["kv/range", { ...ALL, min_create_revision: "3", max_create_revision: "5" }],
  ["kv/range", { ...ALL, sort_target: "VERSION" }],
  ["kv/range", { ...ALL, sort_target: "MOD", sort_order: "DESCEND", limit: "2" }],
  ["kv/range", { ...ALL, sort_target: "VALUE", sort_order: "ASCEND" }],
  ["kv/range", { ...ALL, sort_order: "DESCEND" }],
  ["kv/put", { key: "a", ignore_value: true }],
  ["kv/put", { key: "a", value: "x", ignore_value: true }],
  ["kv/put", { key: "none", ignore_value: true }],
  ["kv/put", { key: "none", value: "x", ignore_lease: true }],

  // Absent keys.
  ...["VERSION", "CREATE", "MOD", "VALUE", "LEASE"].flatMap((target) =>
    ["EQUAL", "NOT_EQUAL", "LESS", "GREATER"].map((result): Call => [
      "kv/txn",
      { compare: [{ key: "absent", target, result }] },
    ]),
  ),
  ["kv/txn", { compare: [{ ...ALL, target: "VERSION", result: "GREATER", version: "0" }] }],
  ["kv/txn", { compare: [{ ...ALL, target: "VERSION", result: "GREATER", version: "1" }] }],
  ["kv/txn", { compare: [{ key: "x", range_end: "z", target: "MOD", mod_revision: "9" }] }],
  ["kv/txn", {}],
  ["kv/txn", { success: [get("a"), get("b")] }],
  [
    "kv/txn",
    { success: [get("t"), put("t", "1"), get("t"), put("u", "2"), get("t", { range_end: "v" })] },
  ],
  ["kv/txn", { success: [get("\0", { range_end: "\0", limit: "1" })] }],
  ["kv/txn", { success: [get("\0", { range_end: "\0", limit: "1", count_only: true })] }],
  ["kv/txn", { success: [get("\0", { range_end: "\0", limit: "1", min_mod_revision: "4" })] }],
  ["kv/txn", { success: [remove("s", { range_end: "u" }), put("t")] }],
  ["kv/txn", { success: [put("t"), remove("s", { range_end: "u" })] }],
  ["kv/txn", { success: [remove("t"), get("t"), remove("u", { prev_kv: true }), get("u")] }],
  ["kv/txn", { success: [remove("t"), remove("t")] }],
  ["kv/txn", { success: [put("t"), put("t")] }],
  ["kv/txn", { success: [put("n"), { request_txn: { success: [put("n")] } }] }],
  [
    "kv/txn",
    {
      success: [
        put("n", "1"),
        {
          request_txn: {
            compare: [{ key: "a", target: "VALUE", value: "2" }],
            success: [put("inner"), get("n")],
            failure: [get("a")],
          },
        },
        get("inner"),
      ],
    },
  ],
  ["kv/txn", { success: [put("none", "", { ignore_value: true }), put("other")] }],
  ["kv/range", { key: "other" }],
  ["kv/txn", { success: many(128) }],
  ["kv/txn", { success: many(129) }],
  ["kv/deleterange", { key: "many/", range_end: "many0" }],

  ["lease/grant", { ID: "5", TTL: "600" }],
  ["lease/grant", { ID: "5", TTL: "600" }],
  ["lease/grant", { ID: "6", TTL: "9000000001" }],
  ["kv/put", { key: "l", value: "1", lease: "5" }],
  ["kv/put", { key: "m", value: "1", lease: "5" }],
  ["kv/put", { key: "l", value: "2", ignore_lease: true }],
  ["kv/put", { key: "l", lease: "6" }],
  ["lease/timetolive", { ID: "6" }],
  ["lease/keepalive", { ID: "5" }],
  ["lease/keepalive", { ID: "6" }],
  ...["lease/timetolive", "lease/keepalive", "lease/revoke"].flatMap((path): Call[] => [
    [path, {}],
    [path, { ID: "-4" }],
  ]),
  ["lease/leases", {}],
  ["kv/put", { key: "m", value: "2" }],
  ["lease/revoke", { ID: "5" }],
  ["lease/revoke", { ID: "5" }],
  ["kv/range", { key: "l", range_end: "n" }],

  // The create, update, delete and compaction requests of kube-apiserver.
  [
    "kv/txn",
    {
      compare: [{ key: "/registry/pods/a", target: "MOD", mod_revision: "0" }],
      success: [put("/registry/pods/a", "1")],
      failure: [get("/registry/pods/a")],
    },
  ],
  [
    "kv/txn",
    {
      compare: [{ key: "/registry/pods/a", target: "MOD", mod_revision: "1" }],
      success: [put("/registry/pods/a", "2")],
      failure: [get("/registry/pods/a")],
    },
  ],
  [
    "kv/txn",
    {
      compare: [{ key: "compact_rev_key", target: "VERSION", version: "0" }],
      success: [put("compact_rev_key", "5")],
      failure: [get("compact_rev_key")],
    },
  ],
  ["kv/compaction", { revision: "5" }],
  ["kv/compaction", { revision: "5" }],
  ["kv/compaction", { revision: "9999" }],
  ["kv/range", { key: "a", revision: "3" }],
  ["kv/range", { key: "a", revision: "5" }],
  ["auth/authenticate", { name: "alice", password: "alice" }],
  ["maintenance/alarm", { action: "GET" }],
  ["election/leader", { name: "bm9ib2R5" }],
  ["kv/range", { kee: "a" }],

  // Revisions in transactions: past, compacted and future.
  ...["6", "3", "9999", LARGEST, "0"].flatMap((revision): Call[] => [
    ["kv/range", { key: "a", revision }],
    ["kv/txn", { success: [put("a", revision), get("a", { revision }), get("a")] }],
    ["kv/txn", { success: [get("a")], failure: [get("a", { revision })] }],
    ["kv/txn", { success: [{ request_txn: { success: [get("a", { revision })] } }] }],
    ...[{}, { limit: "1" }, { count_only: true }, { keys_only: true, min_mod_revision: "4" }].map(
      (more): Call => [
        "kv/txn",
        { success: [get("a", { range_end: "z", revision, serializable: true, ...more })] },
      ],
    ),
  ]),

  // Numbers that the store cannot represent. The serializable transactions bypass the log.
  ...Object.entries({
    VERSION: "version",
    CREATE: "create_revision",
    MOD: "mod_revision",
    LEASE: "lease",
    VALUE: "value",
  }).flatMap(([target, field]) =>
    ["EQUAL", "NOT_EQUAL", "LESS", "GREATER"].flatMap((result) =>
      ["-1", "0", "3", LARGEST].flatMap((operand): Call[] => {
        const compare = [
          { key: operand === "0" ? "absent" : "c", target, result, [field]: operand },
        ];
        return [
          ["kv/txn", { compare }],
          ["kv/txn", { compare, success: [get("c", { serializable: true })] }],
        ];
      }),
    ),
  ),
  ["kv/range", { ...ALL, max_mod_revision: "-1" }],
  ["kv/compaction", { revision: "-1" }],
  ["lease/grant", { ID: "-7", TTL: "3000000000" }],
  ["kv/put", { key: "negative", lease: "-7" }],
  [
    "kv/txn",
    { compare: [{ key: "negative", target: "LEASE", lease: "-7" }], success: [get("negative")] },
  ],
  ["lease/keepalive", { ID: "-7" }],
  ["lease/leases", {}],
  ["lease/revoke", { ID: "-7" }],
];

/** Transactions that scan or return more than the store's transactions can. */
const LARGE_CALLS: readonly Call[] = [
  ...[1, 2, 3, 4, 5, 6].map((at): Call => ["kv/put", { key: `x/${at}`, value: "v".repeat(1e6) }]),
  ["kv/txn", { success: [get("x/", { range_end: "x0", limit: "1", min_mod_revision: "1" })] }],
  [
    "kv/txn",
    {
      success: [
        get("x/", { range_end: "x0", keys_only: true }),
        put("x/7"),
        get("x/7", { range_end: "x0" }),
        put("x/8"),
        get("x/", { range_end: "x0", keys_only: true }),
      ],
    },
  ],
  ["kv/deleterange", { key: "x/", range_end: "x0", prev_kv: true }],
];

/** Each watch with its number of initial events. The one without events starts at a compacted revision. */
const WATCHES: readonly (readonly [create: Json, events: number])[] = [
  [{ ...ALL, start_revision: "6" }, 140],
  [{ key: "t", range_end: "v", start_revision: "5", prev_kv: true }, 4],
  [{ key: "t", start_revision: "5", filters: ["NOPUT"] }, 1],
  [{ key: "t", start_revision: "5", filters: ["NODELETE"] }, 1],
  [{ key: "l", start_revision: "5", watch_id: LARGEST }, 3],
  [{ key: "a", start_revision: "2" }, 0],
];

interface Watched {
  readonly result: { readonly canceled?: boolean; readonly events?: readonly Json[] };
}

/** Returns a watch's first response, then its events or its cancellation. Past events may arrive batched. */
async function watch(address: string, create: Json, count: number): Promise<readonly unknown[]> {
  const end = new AbortController();
  const response = await fetch(`http://${address}/v3/watch`, {
    method: "POST",
    body: JSON.stringify(toWire({ create_request: create })),
    signal: end.signal,
  });
  let text = "";
  const reading = (async () => {
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk).toString();
    }
  })().catch(() => {});
  const found = await until(JSON.stringify(create), () => {
    const lines = text.split("\n").slice(0, -1);
    const [first, ...others] = lines.map((line) => toPlain(JSON.parse(line)) as unknown as Watched);
    const events = others.flatMap(({ result }) => result.events ?? []);
    const canceled = others.filter(({ result }) => result.canceled === true);
    const isEnough = count > 0 ? events.length >= count : canceled.length > 0;
    return isEnough ? [first, ...events.slice(0, count), ...canceled] : null;
  });
  end.abort();
  await reading;
  return found;
}

test("the gateway responds like etcd's", async (context) => {
  const etcd = await startEtcd(context);
  const addresses = await startStore();
  const [own = ""] = addresses;
  const differences: unknown[] = [];
  const compare = (asked: unknown, mine: unknown, theirs: unknown): void => {
    if (!isDeepStrictEqual(mine, theirs)) {
      const [first, ...others] = [asked, mine, theirs].map((each) => JSON.stringify(each));
      differences.push([first?.slice(0, 200), ...others.map((text) => text.slice(0, 2000))]);
    }
  };
  for (const call of CALLS) {
    compare(call, await ask(own, call), await ask(etcd, call));
  }
  for (const [create, count] of WATCHES) {
    compare(create, await watch(own, create, count), await watch(etcd, create, count));
  }
  for (const call of LARGE_CALLS) {
    compare(call, await ask(own, call), await ask(etcd, call));
  }
  expect(differences.slice(0, 5)).toEqual([]);
});
