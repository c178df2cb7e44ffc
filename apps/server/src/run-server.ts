import { constants } from "node:os";
import { ExitCode, ServerError } from "@dt/cluster";
import { formatAddress, isSecondCluster } from "@dt/cluster/internal";
import type { RaftError } from "@dt/raft";
import type { Logger } from "pino";
import { contactsOf, readFormerMembership } from "./bootstrap/former-peers.ts";
import { joinCluster } from "./bootstrap/join-cluster.ts";
import { resolveNodeIdentity } from "./bootstrap/node-identity.ts";
import { setAside, wasRemoved } from "./bootstrap/removed-node.ts";
import { loadConfig } from "./config/load-config.ts";
import type { ServerConfig } from "./config/server-config.ts";
import { applyLinkFaults } from "./local-cluster/link-faults.ts";
import { parseServerCommand, USAGE } from "./process/arguments.ts";
import { isLaunched, leaveLauncher, notifyLauncher } from "./process/launcher.ts";
import { createRootLogger } from "./process/log-output.ts";
import { ReloadSignal } from "./process/reload-signal.ts";
import { StopRequest, type StopCause } from "./process/stop-request.ts";
import { endingSoon } from "./security/certificate-validity.ts";
import { Security } from "./security/security.ts";
import { startServer, type ServerDeps } from "./start-server.ts";
import { errorCodeOf } from "@dt/codec/internal";

/**
 * Runs a server with the arguments of `dt server`, and resolves with its exit code. Nothing is left running
 * when the promise resolves.
 *
 * @remarks
 * SIGTERM and SIGINT stop a node gracefully. The node completes or rejects pending requests, syncs its logs
 * and releases the data directory. A second signal, at least one second later, forces an exit with 128 plus
 * the signal's number. No acknowledged write is lost. SIGHUP reloads the certificates, users and tokens.
 */
export async function runServer(argv: readonly string[], deps: ServerDeps = {}): Promise<ExitCode> {
  const command = parseServerCommand(argv);
  switch (command.kind) {
    case "help":
      process.stdout.write(USAGE);
      return ExitCode.ok;
    case "wrong":
      process.stderr.write(`dt server: ${command.message}\n\n${USAGE}`);
      return ExitCode.config;
    default:
  }
  let config: ServerConfig;
  try {
    config = loadConfig({ file: command.file, flags: command.flags, env: process.env });
  } catch (error) {
    if (error instanceof ServerError && error.code === "DT_SERVER_CONFIG") {
      process.stderr.write(`dt server: ${error.message}\n`);
      return ExitCode.config;
    }
    throw error;
  }
  if (command.isCheck) {
    const { nodeId, clusterId, members } = config;
    const node = nodeId === 0 ? "a node" : `node ${nodeId}`;
    const ids = members.map((member) => member.nodeId).join(", ");
    const others = ids === "" ? "joining an existing cluster" : `members ${ids}`;
    const found = `${command.file} is valid: ${node} of cluster ${clusterId}, ${others}\n`;
    process.stdout.write(found);
    const { passwordWarning, validities } = new Security(config.security);
    if (passwordWarning !== null) {
      process.stderr.write(`dt server: warning: ${passwordWarning}\n`);
    }
    for (const { file, toMs } of endingSoon(validities, Date.now())) {
      const end = new Date(toMs).toISOString();
      process.stderr.write(`dt server: warning: the certificate in ${file} expires at ${end}\n`);
    }
    return ExitCode.ok;
  }
  return serve(config, createRootLogger(config), deps);
}

async function serve(config: ServerConfig, logger: Logger, deps: ServerDeps): Promise<ExitCode> {
  process.on("uncaughtException", (error) => {
    logger.fatal({ error }, "unexpected error");
    process.exit(ExitCode.unexpected);
  });
  const stop = new StopRequest((signal) => {
    logger.warn({ signal }, "stop forced");
    process.exit(128 + constants.signals[signal]);
  });
  const reload = new ReloadSignal(logger);
  if (isLaunched()) {
    applyLinkFaults();
  }
  const isOver = new AbortController();
  try {
    endInTime(config, logger, stop, isOver.signal);
    return await serveUntilStopped(config, logger, stop, reload, deps);
  } catch (error) {
    if (!(error instanceof ServerError) || error.fault.code !== "DT_SERVER_START") {
      throw error;
    }
    const { exitCode } = error.fault;
    logger.fatal({ error, exitCode }, "cannot start");
    process.stderr.write(`dt server: ${error.message}\n`);
    return exitCode;
  } finally {
    isOver.abort();
    reload.release();
    stop.release();
    leaveLauncher();
  }
}

/** Exits the process if a stop takes too long, including a stop requested during startup. */
function endInTime(
  { stopTimeoutMs }: ServerConfig,
  logger: Logger,
  stop: StopRequest,
  over: AbortSignal,
): void {
  void stop.cause.then(() => {
    if (over.aborted) {
      return;
    }
    const deadline = setTimeout(() => {
      logger.error({ stopTimeoutMs }, "stopping took too long");
      process.exit(ExitCode.stopTimeout);
    }, stopTimeoutMs);
    over.addEventListener("abort", () => clearTimeout(deadline));
  });
}

async function serveUntilStopped(
  given: ServerConfig,
  rootLogger: Logger,
  stop: StopRequest,
  reload: ReloadSignal,
  deps: ServerDeps,
  clusterExists: boolean = false,
): Promise<ExitCode> {
  const stopping = new AbortController();
  void stop.cause.then(() => stopping.abort());
  let config = given;
  let logger = rootLogger;
  if (given.nodeId === 0) {
    try {
      config = await resolveNodeIdentity(
        given,
        rootLogger,
        stopping.signal,
        clusterExists,
        deps.fileSystem,
      );
      logger = rootLogger.child({ node: config.nodeId });
    } catch (error) {
      if (stopping.signal.aborted) {
        return ExitCode.ok;
      }
      throw error;
    }
  }
  const rejoins = given.nodeId === 0 && config.rejoins === true;
  const restarting = Promise.withResolvers<null>();
  const restart = (): void => {
    stopping.abort();
    restarting.resolve(null);
  };
  let mustJoin = false;
  /** With `node.id: auto`, an initial member without data joins the cluster that it has found. Its directory is empty again then. */
  const joinsInstead = (error: unknown): boolean =>
    (mustJoin ||= given.nodeId === 0 && !clusterExists && isEmptyNode(error));
  const startAgain = (): Promise<ExitCode> =>
    serveUntilStopped(given, rootLogger, stop, reload, deps, mustJoin);
  const onGroupFailed = (error: RaftError): void =>
    joinsInstead(error) || (rejoins && isAbandoned(error))
      ? restart()
      : stop.request({ kind: "group", error });
  const server = await startServer(config, logger, onGroupFailed, deps, restart).catch(
    (error: unknown) =>
      error instanceof ServerError &&
      (joinsInstead(error.cause) || (rejoins && isAbandoned(error.cause)))
        ? null
        : Promise.reject(error),
  );
  if (server === null) {
    if (!mustJoin) {
      await setAside(config, logger, deps.fileSystem);
    }
    return startAgain();
  }
  const { dataDir, members } = config;
  const listen = formatAddress({ host: config.listen.host, port: server.port });
  logger.info({ listen, dataDir, members: members.length }, "serving");
  notifyLauncher({ type: "serving", port: server.port });
  reload.serve(server);
  if (given.nodeId === 0) {
    const security = new Security(config.security);
    const former = await readFormerMembership(given, logger, deps.fileSystem);
    // This node names the current members to its own client.
    const way = { ...config, contacts: [...contactsOf(given, former), config.advertise] };
    const isRemoved =
      rejoins &&
      (await wasRemoved(way, security, logger, stopping.signal).catch((error: unknown) =>
        stopping.signal.aborted ? false : Promise.reject(error),
      ));
    if (isRemoved) {
      await server.close();
      await setAside(config, logger, deps.fileSystem);
      return startAgain();
    }
    if (config.members.length === 0) {
      void joinCluster(way, security, logger, stopping.signal);
    }
  }

  const cause = await Promise.race([stop.cause, restarting.promise]);
  if (cause === null) {
    await server.close();
    return startAgain();
  }
  logger.info(describeCause(cause), "stopping");
  try {
    await server.close();
  } catch (error) {
    if (cause.kind !== "group") {
      throw error;
    }
    // The files of a failed log may also fail to close, which is not a separate failure.
    logger.error({ error }, "failed to close the node");
  }
  logger.info({}, "stopped");
  if (cause.kind === "group" && isSecondCluster(cause.error)) {
    process.stderr.write(`dt server: ${cause.error.message}\n`);
    return ExitCode.dataDirectory;
  }
  return cause.kind === "group" ? ExitCode.group : ExitCode.ok;
}

/** Whether the node has found its cluster before it had data of its own. */
function isEmptyNode(error: unknown): boolean {
  return (
    isSecondCluster(error) &&
    error.fault.code === "DT_RAFT_CLUSTER_EXISTS" &&
    error.fault.stopFile === undefined
  );
}

function isAbandoned(error: unknown): boolean {
  return errorCodeOf(error) === "DT_RAFT_ABANDONED";
}

function describeCause(cause: StopCause): object {
  switch (cause.kind) {
    case "signal":
      return { signal: cause.signal };
    case "launcher":
      return { reason: "the launcher exited" };
    case "group":
      return { reason: "a group failed", code: cause.error.code };
  }
}
