import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { BIN, install, installOther, run } from "./support/install.ts";

const PROTO = `syntax = "proto3";
package shop;

service Ledger {
  rpc Store(Account) returns (Account);
  rpc Watch(Account) returns (stream Account);
}

enum State {
  STATE_UNSPECIFIED = 0;
  STATE_OPEN = 1;
}

message Account {
  uint64 id = 1;
  int64 balance = 2;
  repeated sint64 past = 3;
  fixed64 hash = 4;
  map<uint64, string> notes = 5;
  State state = 6;
  Account parent = 7;
  bytes photo = 8;
  double rate = 9;
}

message NotStored {
  uint64 id = 1;
}
`;

/** Stores an account whose ids are those of `values`, in every type that ts-proto has for them. */
function program(values: string): string {
  return `
import { RpcClient, RpcServer, ServiceError, Status, createClient, errorDetail } from "@dt/rpc";
import { Account, LedgerDefinition, NotStored, State } from "./gen/ledger.js";

const { most, least } = ${values};
const account = Account.fromPartial({
  id: most,
  balance: least,
  past: [least, least],
  hash: most,
  state: State.STATE_OPEN,
  parent: { id: most },
  photo: new Uint8Array([1, 2]),
  rate: 0.5,
});
const server = new RpcServer();
server.addService(LedgerDefinition, {
  store(stored) {
    if (stored.photo.length === 0) {
      const detail = { id: stored.id };
      throw new ServiceError(Status.invalid, "NO_PHOTO", "no photo").with(NotStored, detail);
    }
    return stored;
  },
  async *watch(watched) {
    yield watched;
    yield Account.fromPartial({});
  },
});
const address = await server.listen({ host: "127.0.0.1", port: 0 });
const client = new RpcClient({ address });
await client.connect();
const ledger = createClient(LedgerDefinition, client, { timeoutMs: 60_000 });

const answers: Account[] = [await ledger.store(account)];
for await (const watched of ledger.watch(account)) {
  answers.push(watched);
}
const { id, balance, past, hash, state, parent, photo, rate } = answers[1] ?? account;
const error = await ledger.store(Account.fromPartial({ id: most })).catch((reason: unknown) => reason);
const lines = [
  answers.length,
  [id, balance, ...past, hash, parent?.id].map(String).join(" "),
  [state, ...photo, rate].join(" "),
  String(errorDetail(error, "NO_PHOTO", NotStored)?.id),
];
process.stdout.write(lines.join("\\n"));
await client.close();
await server.close();
`;
}

const MOST = "18446744073709551615";
const LEAST = "-9223372036854775808";

let directory = "";

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dt-ts-proto-"));
  await install("rpc", directory);
  await install("codec", directory);
  installOther("@bufbuild/protobuf", directory);
  installOther("@types/node", directory);
  installOther("long", directory, "protobufjs");
  writeFileSync(join(directory, "package.json"), JSON.stringify({ type: "module" }));
  mkdirSync(join(directory, "proto"));
  writeFileSync(join(directory, "proto", "ledger.proto"), PROTO);
}, 120_000);

afterAll(() => rmSync(directory, { recursive: true }));

const KINDS = [
  { name: "number", values: "{ most: 2 ** 53 - 1, least: -(2 ** 53 - 1) }" },
  { name: "bigint", values: `{ most: ${MOST}n, least: ${LEAST}n }` },
  { name: "string", values: `{ most: "${MOST}", least: "${LEAST}" }` },
  {
    name: "long",
    values: `{ most: Long.fromString("${MOST}", true), least: Long.fromString("${LEAST}") }`,
  },
] as const;

test("services that ts-proto has generated are served and called as they are, with ids of each type", async () => {
  const path = `${BIN}${delimiter}${process.env["PATH"] ?? ""}`;
  const options = { cwd: directory, env: { ...process.env, PATH: path } };
  const guide = readFileSync(new URL("../../../../docs/guides/rpc.md", import.meta.url), "utf8");
  // This test compiles to JavaScript, so the imports end in .js.
  const template = (/```yaml.*\n(?<yaml>[\s\S]*?)```/u.exec(guide)?.groups?.["yaml"] ?? "")
    .replace("tasks.proto", "proto/ledger.proto")
    .replace("importSuffix=.ts", "importSuffix=.js");
  for (const { name, values } of KINDS) {
    const source = join(directory, "src", name);
    const ofKind = template.replace("out: gen", `out: src/${name}/gen`);
    writeFileSync(
      join(directory, "buf.gen.yaml"),
      name === "number" ? ofKind : ofKind.replace("]", `, forceLong=${name}]`),
    );
    await run("buf", ["generate"], options);
    const imports = name === "long" ? 'import Long from "long";\n' : "";
    writeFileSync(join(source, "main.ts"), imports + program(values));
  }
  const flags = ["--module", "nodenext", "--target", "es2023", "--strict", "--types", "node"];
  const programs = KINDS.map(({ name }) => `src/${name}/main.ts`);
  await run("tsc", [...flags, "--rootDir", "src", "--outDir", "dist", ...programs], options);
  for (const { name } of KINDS) {
    const [most, least] = name === "number" ? [2 ** 53 - 1, 1 - 2 ** 53] : [MOST, LEAST];
    const { stdout } = await run(process.execPath, [`dist/${name}/main.js`], options);
    const ids = [most, least, least, least, most, most].join(" ");
    expect([name, stdout]).toEqual([name, ["3", ids, "1 1 2 0.5", most].join("\n")]);
  }
}, 240_000);
