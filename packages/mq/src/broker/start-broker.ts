import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ExitCode, startNode, type NodeLogger, type OpenNode, type RunningNode } from "@dt/cluster";
import { errorCode, retryUntil, startStep, formatAddress } from "@dt/cluster/internal";
import { is, isError } from "@dt/codec/internal";
import type { Member, RaftError, RaftGroup } from "@dt/raft";
import { checker } from "../errors.ts";
import { addBroker, type Broker } from "./add-broker.ts";
import { loggerOf } from "@dt/rpc/internal";

/** Options of `startBroker`. Pass either `dataDir` or `temporary`. */
export interface BrokerOptions {
  /** The directory for topics and messages. It is created if it is missing. One broker at a time can use it. */
  readonly dataDir?: string | undefined;
  /** Uses a new temporary directory, which `close` deletes. Default false. */
  readonly temporary?: boolean | undefined;
  /** The port on 127.0.0.1. Default: a free port, chosen at each start. */
  readonly port?: number | undefined;
  /** The `cluster.id` with which `dt server` opens the directory. It cannot be changed later. Default `embedded`. */
  readonly clusterId?: string | undefined;
  /** A logger such as pino, or null for silence. Default: warnings and errors go to standard error. */
  readonly logger?: NodeLogger | null | undefined;
  /** Called if the broker cannot continue, for example after a disk error. Close it and start it again. Default: a process warning. */
  readonly onFailed?: ((error: RaftError) => void) | undefined;
}

/** A broker that runs in this process. */
export interface EmbeddedBroker extends AsyncDisposable {
  /** The broker's address, for `connect` and for `dt --endpoints`. */
  readonly endpoints: string;
  readonly dataDir: string;
  /** Completes pending requests, stops the broker and releases its directory. Close its clients first. Idempotent. */
  close(): Promise<void>;
}

const HOST = "127.0.0.1";
const NODE_ID = 1;
const PORT_TRIES = 5;
const READY = { timeoutMs: 60_000, pauseMs: 5 };

const DEFAULTS = {
  dataDir: undefined as string | undefined,
  temporary: false,
  port: 0,
  clusterId: "embedded",
  logger: undefined as BrokerOptions["logger"],
  onFailed: (error: RaftError): void =>
    process.emitWarning(`the embedded broker has failed: ${String(error)}`, "MqWarning"),
};

type Settings = typeof DEFAULTS;

const RULES = {
  dataDir: is.matching("a path", (path) => typeof path === "string" && path !== ""),
  temporary: is.boolean,
  port: is.integer(0, 0xffff),
  // The rule of `dt server`, which must be able to open the directory.
  clusterId: is.matching(
    "1 to 63 letters, digits, dots, dashes or underscores",
    (id) => typeof id === "string" && /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/u.test(id),
  ),
  logger: is.nullable(is.shape({ debug: is.func, info: is.func, warn: is.func, error: is.func })),
  onFailed: is.func,
};

/**
 * Starts a durable broker in this process, as the only node of a cluster. It accepts every client on the
 * loopback interface and installs no signal handlers. Rejects with DT_MQ_OPTIONS or DT_SERVER_START, and
 * then leaves nothing open.
 *
 * Under `node:cluster`, the directory and the port belong to one worker until it closes the broker or
 * exits. `worker.disconnect()` does not close the broker, so call `close()` on the worker's `disconnect`
 * event, and start the next broker after that.
 */
export async function startBroker(options: BrokerOptions): Promise<EmbeddedBroker> {
  const settings = checker.resolve(options, DEFAULTS, RULES);
  if (settings.temporary === (settings.dataDir !== undefined)) {
    checker.reject(["dataDir: pass either dataDir or temporary: true"]);
  }
  const dataDir =
    settings.dataDir ??
    (await startStep(ExitCode.dataDirectory, "cannot create a temporary directory", () =>
      mkdtemp(join(tmpdir(), "dt-broker-")),
    ));
  let node: RunningNode<Broker> | null = null;
  const close = async (): Promise<void> => {
    try {
      await node?.close();
    } finally {
      if (settings.temporary) {
        await rm(dataDir, { recursive: true, force: true });
      }
    }
  };
  try {
    const started = await listen(settings, dataDir);
    node = started;
    const self = { nodeId: NODE_ID, host: HOST, port: started.port };
    await startStep(ExitCode.group, "cannot record the broker's address", () =>
      moveTo(started, self),
    );
    return { endpoints: formatAddress(self), dataDir, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    // The caller needs the reason for the failed start, even if closing fails too.
    await close().catch((failure: unknown) =>
      loggerOf(settings.logger).error(
        { error: failure, detail: String(failure) },
        "failed to close the broker",
      ),
    );
    throw error;
  }
}

/** A node needs its address before it listens, so another socket can take a free port in between. */
async function listen(settings: Settings, dataDir: string): Promise<RunningNode<Broker>> {
  const { clusterId, logger, onFailed } = settings;
  for (let tries = 1; ; tries++) {
    const port =
      settings.port || (await startStep(ExitCode.listen, "cannot find a free port", freePort));
    const self = { nodeId: NODE_ID, host: HOST, port };
    const setup = (node: OpenNode): Broker => {
      checkMembers(node.configGroup, self);
      return addBroker(node);
    };
    try {
      return await startNode({
        clusterId,
        nodeId: NODE_ID,
        members: [self],
        dataDir,
        logger,
        onFailed,
        setup,
      });
    } catch (error) {
      const isTaken = isError(error) && errorCode(error.cause) === "DT_RPC_LISTEN";
      if (!isTaken || settings.port !== 0 || tries === PORT_TRIES) {
        throw error;
      }
    }
  }
}

async function freePort(): Promise<number> {
  const server = createServer().listen({ host: HOST, port: 0, exclusive: true });
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** A node of a larger cluster cannot change its address alone. */
function checkMembers(config: RaftGroup, self: Member): void {
  const { members } = config.configuration;
  if (members.length > 1 && hasMoved(config, self)) {
    const known = members.filter(({ nodeId }) => nodeId === NODE_ID).map(formatAddress);
    checker.reject([
      `dataDir: belongs to a cluster of ${members.length} nodes, which expects this node at ${known.join()}; ` +
        "start it at that address, with the port option or with dt server",
    ]);
  }
}

/**
 * Resolves when every group has the node's new address. Clients connect to the addresses that the groups
 * report, and the previous port may belong to another broker by now.
 */
async function moveTo({ raft, configGroup }: OpenNode, self: Member): Promise<void> {
  if (configGroup.configuration.members.length > 1) {
    return;
  }
  await retryUntil(
    async () => {
      if (hasMoved(configGroup, self)) {
        await configGroup.changeMembers({ voters: [self], observers: [] });
      }
      // The reconciler updates the other groups.
      const late = raft.groups().find((group) => group.stopped === null && hasMoved(group, self));
      if (late !== undefined) {
        throw new Error(`group ${late.groupId} still has the previous address`);
      }
    },
    { ...READY, isRetryable: () => configGroup.stopped === null },
  );
}

function hasMoved({ configuration }: Pick<RaftGroup, "configuration">, self: Member): boolean {
  return configuration.members.some(
    ({ nodeId, host, port }) =>
      nodeId === self.nodeId && (host !== self.host || port !== self.port),
  );
}
