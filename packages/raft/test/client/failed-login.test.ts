import { tokenAuth, tokenCredentials, tokenDigest } from "@dt/rpc";
import { expect, test } from "vitest";
import { RaftClient, RaftServer } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { decodeNumber, encodeNothing, WRITE } from "./counting-nodes.kit.ts";

test.each([false, true])(
  "a call (session: %s) names a rejected login as its cause",
  async (session) => {
    const [down = 0, port = 0] = await freePorts(2);
    const host = "127.0.0.1";
    await using server = new RaftServer({
      clusterId: "logins",
      nodeId: 1,
      members: [{ nodeId: 1, host, port }],
      rpcServer: {
        auth: { mechanisms: [tokenAuth([{ name: "app", sha256: tokenDigest("right") }])] },
      },
      isMember: () => false,
    });
    await server.listen();
    await using client = new RaftClient({
      endpoints: [
        { host, port: down },
        { host, port },
      ],
      rpc: { auth: tokenCredentials("wrong", { allowPlaintext: true }) },
    });
    const failure = (): Promise<unknown> =>
      client
        .call(WRITE, 1, encodeNothing, null, decodeNumber, { session, timeoutMs: 300 })
        .catch((error: unknown) => error);
    await expect.poll(failure, { timeout: 60_000 }).toMatchObject({
      code: "DT_RAFT_NO_LEADER",
      mayHaveExecuted: false,
      message: expect.stringMatching(/within 300 ms: .*authentication failed/u) as unknown,
      cause: { code: "DT_RPC_REFUSED" },
    });
  },
);
