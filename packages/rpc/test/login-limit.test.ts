import { describe, expect, test } from "vitest";
import {
  RpcClient,
  scramAuth,
  scramCredentials,
  tokenCredentials,
  type ServerAuthOptions,
  type ServerMechanism,
} from "../src/index.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { ALICE, alice, ci, rejectionOf, scram, tokens } from "./support/credentials.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";

describe("password guessing", () => {
  test("is throttled after a few failures, and 1000 attempts leak nothing", async () => {
    const auth: ServerAuthOptions = {
      mechanisms: [scram],
      maxLoginFailures: 5,
      loginFailureMs: 3_600_000,
    };
    const { server, address } = await startServer({ auth });
    const codes = new Map<string, number>();
    const wrong = scramCredentials("alice", "wrong");
    for (let round = 0; round < 50; round++) {
      const errors = await Promise.all(
        Array.from({ length: 20 }, () => rejectionOf(address, wrong)),
      );
      for (const { remoteCode } of errors) {
        codes.set(String(remoteCode), (codes.get(String(remoteCode)) ?? 0) + 1);
      }
    }
    expect(Object.fromEntries(codes)).toEqual({
      DT_RPC_UNAUTHENTICATED: 5,
      DT_RPC_LOGIN_LIMIT: 995,
    });
    // Even the correct password is rejected during the wait, because it could be the next guess.
    expect((await rejectionOf(address, alice)).remoteCode).toBe("DT_RPC_LOGIN_LIMIT");
    expect(server.connections.size).toBe(0);
    expect(server.counters.handshakesFailed).toBe(1001);
  });

  test("does not lock out other users, certificates or tokens at the same address", async () => {
    const bob = scramAuth(() => ALICE);
    const auth = { mechanisms: [bob, tokens], maxLoginFailures: 1, loginFailureMs: 3_600_000 };
    const { address } = await startServer({ auth });
    await rejectionOf(address, scramCredentials("alice", "old"));
    expect((await rejectionOf(address, alice)).remoteCode).toBe("DT_RPC_LOGIN_LIMIT");
    await startClient({ address, auth: scramCredentials("bob", "wonderland") });
    const wrong = tokenCredentials("t0kem", { allowPlaintext: true });
    for (let count = 0; count < 3; count++) {
      expect((await rejectionOf(address, wrong)).remoteCode).toBe("DT_RPC_UNAUTHENTICATED");
    }
    await startClient({ address, auth: ci });
  });

  test("is throttled for the whole address if the mechanism has no user names", async () => {
    const pin: ServerMechanism = {
      name: "PIN",
      start: () => ({
        step: (data) =>
          data.toString() === "1234"
            ? { kind: "accept", identity: { kind: "pin", name: "x" }, data: Buffer.alloc(0) }
            : { kind: "reject", reason: "wrong pin" },
      }),
    };
    const auth = { mechanisms: [pin, scram], maxLoginFailures: 1, loginFailureMs: 3_600_000 };
    const { address } = await startServer({ auth });
    const withPin = (text: string) => ({
      ...tokenCredentials(text, { allowPlaintext: true }),
      name: "PIN",
    });
    await rejectionOf(address, withPin("1"));
    expect((await rejectionOf(address, withPin("1234"))).remoteCode).toBe("DT_RPC_LOGIN_LIMIT");
    await startClient({ address, auth: alice });
  });

  test("does not affect authenticated connections", async () => {
    const auth = { mechanisms: [scram], maxLoginFailures: 1, loginFailureMs: 3_600_000 };
    const { address } = await startServer({ auth });
    const client = await startClient({ address, auth: alice });
    await rejectionOf(address, scramCredentials("alice", "wrong"));
    expect(await client.call(ECHO, 0, 5000, writeText, "on", readText)).toBe("on");
  });

  test("by a client's own reconnects uses the longest delay", async () => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    const client = new RpcClient({
      address,
      auth: scramCredentials("alice", "wrong"),
      reconnectMinMs: 1,
      reconnectMaxMs: 3_600_000,
    });
    const failures: string[] = [];
    client.onAttemptFailed(({ code }) => failures.push(code));
    const rejection = await failureOf(client.connect());
    expect(await failureOf(client.connect())).toBe(rejection);
    // Retries after a millisecond would arrive before these clients have connected.
    for (let round = 0; round < 20; round++) {
      await startClient({ address, auth: alice });
    }
    expect(failures).toEqual(["DT_RPC_REFUSED"]);
    expect(server.counters.handshakesFailed).toBe(1);
    await client.close();
  });
});
