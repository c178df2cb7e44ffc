import { existsSync } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { ClusterAdmin } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import { connect, type Method, type Service } from "@dt/service";
import {
  checkFirstGroup,
  exportService,
  FIRST_GROUP,
  firstGroupOf,
  queryService,
  serviceStatus,
  type ServiceStatus,
} from "@dt/service/internal";
import type { Command } from "commander";
import { positiveInteger, wholeNumber } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { fileError, usageError } from "../cli-error.ts";
import { type ConnectOptions, withCluster, withConnectOptions } from "../client/connect.ts";
import { resolveEndpoints } from "../client/endpoints.ts";
import { resolveSecurity } from "../client/security-options.ts";
import { adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { CliExit } from "../exit-code.ts";
import { isCallError } from "../failure.ts";
import { formatJson, formatTable, printOutput } from "../output.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import { print, printableLines, warn } from "../terminal.ts";
import { notes } from "../help-notes.ts";

const UNKNOWN_ADVICE = "a write may have been applied: read the state before you retry";
const GROUP_ADVICE =
  "see dt service status: the shard needs a leader, and --group must be the group of shard 0";

interface ShardOptions {
  readonly group: number;
  readonly shard?: number;
}

interface CallFlags extends ConnectOptions, ShardOptions {
  readonly watch: boolean;
}

export function registerServiceCommands(program: Command, context: CliContext): void {
  const service = program
    .command("service")
    .description("inspect and call the services of dt/service");
  adminCommand(service, "status")
    .description(
      "show the shards, leaders, migrations and divergence of each service; exits with 1 if a replica needs attention",
    )
    .addHelpText(
      "after",
      notes(
        "`MIGRATIONS` compares the applied migrations with those in the node's code. `STATUS` names what waits for " +
          "a deploy, a timer that fails or stays due, and a replica that is down or differs.",
      ),
    )
    .argument("[service]", "default: all services")
    .action((name: string | undefined, options: AdminCommandOptions) =>
      status(context, name, options),
    );
  withShardOptions(withConnectOptions(service.command("call")))
    .description("call a method, and print its result as JSON")
    .argument("<service>")
    .argument("<method>")
    .argument("[input]", "the input as JSON")
    .option("--watch", "print a read's result on one line, and again whenever it changes", false)
    .action((name: string, method: string, input: string | undefined, options: CallFlags) =>
      call(context, name, method, parseInput(input), options),
    );
  withShardOptions(adminCommand(service, "sql"))
    .description(
      "run a read-only query on a shard's database, as an administrator; it may take 5 seconds and return 4 MiB",
    )
    .argument("<service>")
    .argument("<query>")
    .action((name: string, query: string, options: AdminCommandOptions & ShardOptions) =>
      sql(context, name, query, options),
    );
  withShardOptions(withConnectOptions(service.command("export")))
    .description("write a shard's database as a plain SQLite file, as an administrator")
    .addHelpText(
      "after",
      notes(
        "The file has every write that was acknowledged before the command. It has no deleted rows.",
      ),
    )
    .argument("<service>")
    .argument("<file>", "must not exist")
    .action((name: string, file: string, options: ConnectOptions & ShardOptions) =>
      exportTo(context, name, file, options),
    );
}

function withShardOptions(command: Command): Command {
  return command
    .option(
      "--group <id>",
      "the groupId of the service, which is the group of shard 0",
      positiveInteger,
      FIRST_GROUP,
    )
    .option("--shard <number>", "the shard, counted from 0, if no input selects it", wholeNumber);
}

async function status(
  context: CliContext,
  name: string | undefined,
  options: AdminCommandOptions,
): Promise<void> {
  const all = await withCluster(context, options, true, async (raft) => {
    const cluster = await new ClusterAdmin(raft, { timeoutMs: options.timeout }).lookAnyway();
    return serviceStatus(raft, cluster, options.timeout);
  });
  const services = all.filter((each) => name === undefined || each.name === name);
  const shards = services.flatMap((each) => each.shards);
  await printOutput(context, options, services, () => format(services));
  if (services.length === 0) {
    warn(context.terminal.stderr, `found no service${name === undefined ? "" : ` named ${name}`}`);
    context.exitCode = CliExit.notFound;
  } else if (shards.some(({ leaderId }) => leaderId === 0)) {
    context.exitCode = CliExit.unavailable;
  } else if (shards.some(({ replicas }) => replicas.some(({ problem }) => problem !== ""))) {
    context.exitCode = CliExit.failed;
  }
}

const HEAD = ["service", "shard", "group", "node", "role", "applied", "migrations", "status"];

function format(services: readonly ServiceStatus[]): string {
  const rows = services.flatMap(({ name, shards }) =>
    shards.flatMap(({ shard, groupId, leaderId, replicas }) =>
      replicas.map(({ nodeId, report, problem }) => {
        const pending = report?.pending.join(", ") ?? "";
        const remarks = [
          problem,
          pending && `pending: ${pending}`,
          leaderId === 0 ? "no leader" : "",
        ];
        const role = report === null ? "-" : "follower";
        return [
          name,
          shard,
          groupId,
          nodeId,
          nodeId === leaderId ? "leader" : role,
          report?.appliedIndex ?? "-",
          report === null ? "-" : `${report.appliedMigrations} of ${report.migrations}`,
          remarks.filter((note) => note !== "").join("; ") || "ok",
        ];
      }),
    ),
  );
  return formatTable(HEAD, rows);
}

function parseInput(json: string | undefined): unknown {
  try {
    return json === undefined ? undefined : JSON.parse(json);
  } catch (error) {
    throw usageError(
      `the input must be JSON, so a string needs quotes such as '"ann"': ${messageOf(error)}`,
    );
  }
}

async function call(
  context: CliContext,
  name: string,
  methodName: string,
  input: unknown,
  options: CallFlags,
): Promise<void> {
  const { terminal } = context;
  const { shard, group: groupId, timeout: timeoutMs } = options;
  const endpoints = (await resolveEndpoints(options.endpoints, terminal)).addresses
    .map(formatAddress)
    .join();
  type Unknown = Service<Record<string, Method<unknown, unknown, "read">>>;
  await using client = await connect<Unknown>(name, endpoints, {
    ...resolveSecurity(options, terminal),
    groupId,
    timeoutMs,
    waitForServer: false,
  }).catch((error: unknown) => adviseOnGroup(context, error));
  checkFirstGroup(name, groupId, firstGroupOf(client));
  const method = client[methodName];
  if (method?.watch === undefined) {
    throw usageError(`${methodName} is not the name of a method`);
  }
  if (!options.watch) {
    const result = await method(input, { shard }).catch((error: unknown) => {
      context.advice = isCallError(error) && error.mayHaveExecuted ? UNKNOWN_ADVICE : null;
      throw error;
    });
    await print(terminal.stdout, formatJson(result ?? null));
    return;
  }
  using stop = new StopSignal();
  try {
    for await (const result of method.watch(input, { shard, signal: stop.signal })) {
      await print(terminal.stdout, printableLines(`${JSON.stringify(result ?? null)}\n`));
    }
  } catch (error) {
    if (!stop.signal.aborted) {
      throw error;
    }
  }
}

/** Rethrows the error. A search for a missing group may also end as one without a leader. */
function adviseOnGroup(context: CliContext, error: unknown): never {
  const code = errorCodeOf(error);
  if (code === "DT_RAFT_GROUP_NOT_FOUND" || code === "DT_RAFT_NO_LEADER") {
    context.advice = GROUP_ADVICE;
  }
  throw error;
}

async function exportTo(
  context: CliContext,
  name: string,
  file: string,
  options: ConnectOptions & ShardOptions,
): Promise<void> {
  const path = resolve(context.terminal.cwd, file);
  // SQLite would apply the journal of an earlier database to the new file.
  const taken = ["", "-wal", "-journal"].find((suffix) => existsSync(path + suffix));
  if (taken !== undefined) {
    throw usageError(`${file}${taken} already exists`);
  }
  const partial = `${path}.${process.pid}.partial`;
  const target = { name, groupId: options.group, shard: options.shard };
  using stop = new StopSignal();
  try {
    await withCluster(context, options, true, (raft) =>
      writeFile(partial, exportService(raft, target, stop.signal), { mode: 0o600, flush: true }),
    );
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    context.advice = "no file was written";
    adviseOnGroup(
      context,
      error instanceof Error && "syscall" in error ? fileError(file, error) : error,
    );
  }
  await print(context.terminal.stdout, `exported ${name} to ${file}\n`);
}

async function sql(
  context: CliContext,
  name: string,
  query: string,
  options: AdminCommandOptions & ShardOptions,
): Promise<void> {
  const target = { name, groupId: options.group, shard: options.shard };
  const result = await withCluster(context, options, true, (raft) =>
    queryService(raft, target, query).catch((error: unknown) => adviseOnGroup(context, error)),
  );
  const rows = result.rows.map((row) => row.map((value) => value ?? "NULL"));
  await printOutput(context, options, result, () => formatTable(result.columns, rows));
}
