import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, it, onTestFinished } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt, DtProcess } from "./run-dt.kit.ts";

const RECORDING = fileURLToPath(
  new URL("../../test/released/bdf1e77/calls.recording", import.meta.url),
);

const DOCUMENT = fileURLToPath(new URL("../../test/released/bdf1e77/export.yaml", import.meta.url));

/** Shorter than any default timeout, which is at least 5 s. */
const QUICK_MS = 4000;
/** The machine may stall. One quick run proves that the command does not use a default timeout. */
const TRIES = 8;

/** Nothing listens on this loopback port. */
const NOBODY = "127.0.0.1:1";

describe("arguments", () => {
  it.each([
    ["no command", [], "Usage: dt"],
    ["an unknown command", ["kw"], "unknown command 'kw'"],
    ["a group without a command", ["kv"], "Usage: dt kv"],
    ["an unknown option", ["kv", "get", "a", "--fresh"], "unknown option '--fresh'"],
    ["a missing argument", ["kv", "put"], "missing required argument 'key'"],
    ["an extra argument", ["kv", "get", "a", "b"], "too many arguments"],
    ["an unknown output format", ["kv", "get", "a", "-o", "xml"], "Allowed choices are"],
    ["a non-numeric limit", ["kv", "list", "--limit", "few"], "Expected a positive integer"],
    ["too many nodes", ["dev", "--nodes", "10"], "At most 9"],
    ["a port out of range", ["dev", "--port", "70000"], "At most 65535"],
  ])("are rejected with exit code 2 for %s", async (_name, argv, message) => {
    const { code, stdout, stderr } = await dt(argv);
    expect(stderr + stdout).toContain(message);
    expect(code).toBe(CliExit.usage);
  });

  it.each([
    ["neither a value nor a file", ["kv", "put", "a"]],
    ["a value and a file", ["kv", "put", "a", "b", "--file", "c"]],
    ["no expectation", ["kv", "cas", "a", "b"]],
    ["two expectations", ["kv", "cas", "a", "b", "--expect-absent", "--expect-value", "c"]],
  ])("are rejected with exit code 2 and DT_CLI_USAGE for %s", async (_name, argv) => {
    const { code, stderr } = await dt([...argv, "--endpoints", NOBODY]);
    expect(stderr).toContain("DT_CLI_USAGE");
    expect(code).toBe(CliExit.usage);
  });

  it("--help lists every command and the exit codes", async () => {
    const { code, stdout } = await dt(["--help"]);
    expect(code).toBe(CliExit.ok);
    for (const word of ["dev", "server", "kv", "cluster", "log", "bench", "Exit codes"]) {
      expect(stdout).toContain(word);
    }
    const kv = await dt(["kv", "--help"]);
    for (const word of ["put", "get", "del", "list", "cas", "import", "export"]) {
      expect(kv.stdout).toContain(word);
    }
  });
});

it("--version prints the package version", async () => {
  const file = new URL("../../package.json", import.meta.url);
  const { version } = JSON.parse(readFileSync(file, "utf8")) as { version: string };
  expect(await dt(["--version"])).toEqual({ code: 0, stdout: `${version}\n`, stderr: "" });
});

describe("a node that accepts connections and never responds", () => {
  it.each([
    ["kv get a"],
    ["kv put a b --exactly-once"],
    ["kv cas a b --expect-absent"],
    ["kv del a"],
    ["kv list -r"],
    ["kv import DOCUMENT"],
    ["kv import DOCUMENT --dry-run"],
    ["kv export -"],
    ["kv tree"],
    ["kv rollback 3 --yes"],
    ["kv watch a"],
    ["kv elect a"],
    ["config publish web --yes"],
    ["mq topic list"],
    ["mq consume orders"],
    ["auth user"],
    ["top -o json"],
    ["cluster status"],
    ["cluster members"],
    ["cluster add 4=127.0.0.1:1"],
    ["cluster remove 2"],
    ["cluster transfer"],
    ["cluster groups"],
    ["cluster replace 2 4=127.0.0.1:1 --yes"],
    ["backup save DIRECTORY/tree.backup"],
    ["rpc replay RECORDING --endpoint ADDRESS"],
  ])(
    "blocks %s only until its timeout",
    async (line) => {
      const silent = createServer((socket) => socket.on("error", () => undefined).resume());
      silent.listen(0, "127.0.0.1");
      await once(silent, "listening");
      onTestFinished(() => void silent.close());
      const { port } = silent.address() as AddressInfo;
      const address = `127.0.0.1:${port}`;
      const directory = scratchDirectory();
      const substitutions = { ADDRESS: address, RECORDING, DOCUMENT, DIRECTORY: directory };
      const argv = line
        .split(" ")
        .map((word) =>
          Object.entries(substitutions).reduce(
            (text, [name, place]) => text.replace(name, place),
            word,
          ),
        );
      const env = { DT_ENDPOINTS: address };
      for (let i = 1; ; i++) {
        const startMs = performance.now();
        const { code, stderr } = await dt([...argv, "--timeout", "100"], { env });
        expect(code).toBe(CliExit.unavailable);
        expect(stderr).not.toBe("");
        if (performance.now() - startMs < QUICK_MS) {
          return;
        }
        expect(i).toBeLessThan(TRIES);
      }
    },
    120_000,
  );
});

describe("an unreachable cluster", () => {
  it("is reported with its addresses, a hint and exit code 5", async () => {
    const argv = ["kv", "get", "a", "--endpoints", NOBODY, "--timeout", "300"];
    const { code, stderr } = await dt(argv);
    expect(code).toBe(CliExit.unavailable);
    expect(stderr).toContain("DT_RAFT_NO_LEADER");
    expect(stderr).toContain(
      "leader: none; 0 of 1 nodes respond: DT_RPC_CONNECT (addresses from --endpoints)",
    );
    expect(stderr).toContain("Start one with dt dev");
  });

  it("still has a status table, with exit code 5", async () => {
    const { code, stdout, stderr } = await dt(["cluster", "status", "--endpoints", NOBODY]);
    expect(code).toBe(CliExit.unavailable);
    expect(stdout).toContain("unreachable: DT_RPC_CONNECT");
    expect(stderr).toContain("no leader; 0 of 1 nodes respond");
  });

  it("shows no stack trace unless DT_DEBUG is set", async () => {
    const argv = ["kv", "get", "a", "--endpoints", NOBODY, "--timeout", "100"];
    expect((await dt(argv)).stderr).not.toContain("    at ");
    expect((await dt(argv, { env: { DT_DEBUG: "1" } })).stderr).toContain("    at ");
  });
});

describe("the addresses of a cluster", () => {
  function directoryWith(clusterFile: string): string {
    const directory = scratchDirectory();
    mkdirSync(join(directory, ".dt-data"));
    writeFileSync(join(directory, ".dt-data", "cluster.json"), clusterFile);
    return directory;
  }

  const FILE = JSON.stringify({
    clusterId: "local-1",
    nodes: [{ nodeId: 1, host: "127.0.0.1", port: 2 }],
  });

  it.each([
    ["--endpoints", ["--endpoints", "127.0.0.1:1"], { DT_ENDPOINTS: "127.0.0.1:9" }, FILE],
    ["DT_ENDPOINTS", [], { DT_ENDPOINTS: "127.0.0.1:1" }, FILE],
    [".dt-data", [], {}, FILE],
  ])("come from %s first", async (from, argv, env, file) => {
    const cwd = directoryWith(file);
    const run = await dt(["kv", "get", "a", "--timeout", "100", ...argv], { cwd, env });
    expect(run.stderr).toContain(`(addresses from ${from})`);
  });

  it("are rejected if they are malformed", async () => {
    const { code, stderr } = await dt(["kv", "get", "a", "--endpoints", "localhost"]);
    expect(code).toBe(CliExit.usage);
    expect(stderr).toContain("DT_CLI_ENDPOINTS");
  });

  it("are rejected if the cluster file is corrupt", async () => {
    const { code, stderr } = await dt(["kv", "get", "a"], { cwd: directoryWith("{") });
    expect(code).toBe(CliExit.failed);
    expect(stderr).toContain("DT_SERVER_CLUSTER_FILE");
  });
});

describe("the program as a process", () => {
  it("propagates the exit code, stdout and stderr", async () => {
    const help = await new DtProcess(["kv", "get", "--help"]).finished();
    expect(help.code).toBe(CliExit.ok);
    expect(help.stdout).toContain("Usage: dt kv get");
    const wrong = await new DtProcess(["kv", "fetch"]).finished();
    expect(wrong).toMatchObject({ code: CliExit.usage, stdout: "" });
    expect(wrong.stderr).toContain("unknown command 'fetch'");
  });

  it("passes the arguments of dt server to the server", async () => {
    const help = await new DtProcess(["server", "--help"]).finished();
    expect(help.code).toBe(0);
    expect(help.stdout).toContain("usage: dt server --config FILE");
    const missing = await new DtProcess(["server", "--config", "/nowhere.yaml"]).finished();
    expect(missing.code).toBe(2);
    expect(missing.stderr).toContain("cannot be read: ENOENT");
  });
});
