import { execFile } from "node:child_process";
import { readFile, readdir } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import {
  DEFAULTS,
  RpcServer,
  anonymousAuth,
  type ResponseCode,
  type RpcFault,
} from "../src/index.ts";

const packageRoot = new URL("../../", import.meta.url);
const readme = await readFile(new URL("README.md", packageRoot), "utf8");
const reference = await readFile(new URL("../../docs/reference/rpc.md", packageRoot), "utf8");

// The compiler rejects these two tables if a code is missing or does not exist.
const faults = {
  DT_RPC_BAD_REPLY: true,
  DT_RPC_CANCELLED: true,
  DT_RPC_CLOSED: true,
  DT_RPC_CONNECT: true,
  DT_RPC_CONNECTION_LOST: true,
  DT_RPC_CONNECT_TIMEOUT: true,
  DT_RPC_ENCODE: true,
  DT_RPC_FLOW_CONTROL: true,
  DT_RPC_HANDSHAKE_TIMEOUT: true,
  DT_RPC_LISTEN: true,
  DT_RPC_LISTENER: true,
  DT_RPC_NOT_CONNECTED: true,
  DT_RPC_NO_GROUPS: true,
  DT_RPC_NO_STREAMS: true,
  DT_RPC_OPTIONS: true,
  DT_RPC_PEER_SILENT: true,
  DT_RPC_PROTOCOL: true,
  DT_RPC_RECORDING: true,
  DT_RPC_REFUSED: true,
  DT_RPC_REJECTED: true,
  DT_RPC_REMOTE: true,
  DT_RPC_SERVICE: true,
  DT_RPC_MEMORY_BUDGET: true,
  DT_RPC_SLOW_PEER: true,
  DT_RPC_SOCKET: true,
  DT_RPC_STOPPING: true,
  DT_RPC_STREAM: true,
  DT_RPC_TIMEOUT: true,
  DT_RPC_TLS: true,
  DT_RPC_TOO_LARGE: true,
  DT_RPC_UNAUTHENTICATED: true,
} satisfies Record<RpcFault["code"], true>;

const responses = {
  DT_RPC_BAD_COMPRESSION: true,
  DT_RPC_BAD_REQUEST: true,
  DT_RPC_CERTIFICATE: true,
  DT_RPC_DECOMPRESSED_TOO_LARGE: true,
  DT_RPC_DENIED: true,
  DT_RPC_FIRST_FRAME: true,
  DT_RPC_FRAME_TOO_LARGE: true,
  DT_RPC_GROUP_NOT_FOUND: true,
  DT_RPC_GROUP_STOPPED: true,
  DT_RPC_HANDLER_FAILED: true,
  DT_RPC_HANDSHAKE_FAILED: true,
  DT_RPC_HANDSHAKE_TIMEOUT: true,
  DT_RPC_HEADER_VERSION: true,
  DT_RPC_LOGIN_LIMIT: true,
  DT_RPC_MAGIC: true,
  DT_RPC_MALFORMED_FRAME: true,
  DT_RPC_PROTOCOL_VERSION: true,
  DT_RPC_RECEIVER_FULL: true,
  DT_RPC_REPLY_DROPPED: true,
  DT_RPC_REPLY_ENCODE: true,
  DT_RPC_REPLY_TOO_LARGE: true,
  DT_RPC_STOPPING: true,
  DT_RPC_STREAM_CREDIT: true,
  DT_RPC_STREAM_DUPLICATE: true,
  DT_RPC_STREAM_KIND: true,
  DT_RPC_STREAM_MESSAGE: true,
  DT_RPC_STREAM_STATE: true,
  DT_RPC_TOO_MANY_CONNECTIONS: true,
  DT_RPC_TOO_MANY_HANDSHAKES: true,
  DT_RPC_TOO_MANY_STREAMS: true,
  DT_RPC_UNAUTHENTICATED: true,
  DT_RPC_UNKNOWN_COMMAND: true,
  DT_RPC_UNKNOWN_FLAG: true,
  DT_RPC_UNKNOWN_STREAM: true,
} satisfies Record<ResponseCode, true>;

/** Returns the body rows of the reference's tables whose first column has this heading. */
function tableRows(firstHeading: string): string[][] {
  const tables = reference.split(`\n| ${firstHeading} |`).slice(1);
  const rows = tables.flatMap((table) => (table.split("\n\n")[0] ?? "").split("\n"));
  return rows
    .filter((line) => line.startsWith("| `"))
    .map((row) =>
      row
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim().replaceAll("`", "")),
    );
}

test("the README example prints a greeting", async () => {
  const source = await readFile(new URL("test/readme-example.ts", packageRoot), "utf8");
  expect(readme.replaceAll('"dt/', '"@dt/')).toContain(`\`\`\`ts\n${source}\`\`\``);
  const compiled = new URL("dist/test/readme-example.js", packageRoot);
  const { stdout } = await promisify(execFile)(process.execPath, [fileURLToPath(compiled)]);
  expect(stdout).toBe("hello world\n");
});

test("the reference describes every local error code, in order", () => {
  const rows = tableRows("Code");
  expect(rows.map((row) => row[0])).toEqual(Object.keys(faults));
  for (const row of rows) {
    expect(row.map((cell) => cell !== "")).toEqual([true, true, true, true]);
  }
});

test("the reference lists every remote error code", () => {
  expect(tableRows("Remote code").map((row) => row[0])).toEqual(Object.keys(responses));
});

test("the reference states the actual defaults", () => {
  const stated = new Map(tableRows("Option").map((row) => [row[0], row[2]]));
  for (const [name, value] of Object.entries(DEFAULTS)) {
    expect([name, stated.get(name)]).toEqual([name, String(value)]);
  }
});

test("every documented code occurs in a test", async () => {
  const sources: string[] = [];
  for (const folder of ["src", "test"]) {
    const files = await readdir(new URL(folder, packageRoot), { recursive: true });
    for (const file of files.filter((name) => name.endsWith(".test.ts"))) {
      if (!file.endsWith("readme.test.ts")) {
        sources.push(await readFile(new URL(`${folder}/${file}`, packageRoot), "utf8"));
      }
    }
  }
  const text = sources.join("\n");
  const codes = [...tableRows("Code"), ...tableRows("Remote code")].map((row) => row[0] ?? "");
  const untested = codes.filter((code) => !new RegExp(`\\b${code}\\b`).test(text));
  expect(untested).toEqual([]);
});

test.each(["maxLoginFailures", "loginFailureMs", "maxLoginAddresses"])(
  "the reference lists auth.%s, and the server validates it",
  (option) => {
    expect(reference).toContain(`| \`auth.${option}\` |`);
    const auth = { mechanisms: [anonymousAuth()], [option]: -1 };
    expect(() => new RpcServer({ auth })).toThrow(`auth.${option}: -1`);
  },
);
