import {
  CommandTable,
  RpcClient,
  RpcServer,
  Status,
  makeScramSecret,
  parseScramSecret,
  scramAuth,
  scramCredentials,
  type Address,
  type ClientOptions,
  type ServerOptions,
} from "../../src/index.ts";
import { ECHO, FAIL, NOTE, writeText } from "../support/bodies.ts";
import { echo } from "../support/pair.ts";
import { echoStream } from "../support/stream-log.ts";

export const GROUP = 7;
export const COUNT = 300;

/** A server and a client whose conversation is captured and mutated. */
export interface Scenario {
  /** Whether the same bytes always get the same responses, in the turn of the request. */
  readonly hasFixedResponses: boolean;
  createServer(): RpcServer;
  createClient(address: Address, options?: Omit<ClientOptions, "address">): RpcClient;
}

/** Small limits, which bound the memory that a peer can make this side hold. */
const LIMITS = {
  maxFrameBytes: 64 * 1024,
  maxInFlightRequests: 64,
  maxInFlightBytes: 1024 * 1024,
  maxSendBufferBytes: 1024 * 1024,
  maxReplyBacklogBytes: 1024 * 1024,
};
const COMPRESSION = { compressAboveBytes: 100 };

/** Calls, groups, one-ways, errors, a stream and compressed bodies. */
export const OPEN: Scenario = {
  hasFixedResponses: true,
  createServer: () => createServer(COMPRESSION),
  createClient: (address, options) => new RpcClient({ address, ...COMPRESSION, ...options }),
};

const SECRET = parseScramSecret(await makeScramSecret("wonderland", { iterations: 4096 }));
const MECHANISM = scramAuth((name) => (name === "alice" ? SECRET : null), {
  decoyIterations: 4096,
});

/** The same conversation after authentication, whose nonces differ on each run. */
export const AUTHENTICATED: Scenario = {
  hasFixedResponses: false,
  createServer: () =>
    createServer({ auth: { mechanisms: [MECHANISM], maxLoginFailures: 2 ** 20 } }),
  createClient: (address, options) =>
    new RpcClient({ address, auth: scramCredentials("alice", "wonderland"), ...options }),
};

/** A server with a command of each kind. All of them respond in the turn of the request. */
function createServer(options: ServerOptions): RpcServer {
  const server = new RpcServer({ ...LIMITS, identity: { role: "target" }, ...options });
  server.commands
    .on(ECHO, echo)
    .on(NOTE, () => {})
    .on(FAIL, (request) => {
      request.failWith(Status.notLeader, "NOT_HERE", "elsewhere", writeText, "detail");
    })
    .on(COUNT, echoStream);
  server.groups.register(
    GROUP,
    new CommandTable().on(ECHO, echo).on(NOTE, () => {}),
  );
  return server;
}
