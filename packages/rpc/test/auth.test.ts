import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { encodeChallengeResponse } from "../src/handshake/auth-step-frame.ts";
import { encodeAcceptance, encodeOffer } from "../src/handshake/handshake-frame.ts";
import {
  RpcClient,
  Status,
  anonymousAuth,
  certificateAuth,
  makeScramSecret,
  parseScramSecret,
  scramAuth,
  scramCredentials,
  tokenAuth,
  tokenCredentials,
  type ClientCredentials,
  type RpcError,
  type ServerMechanism,
} from "../src/index.ts";
import { ECHO, NOTE, readText, writeText } from "./support/bodies.ts";
import { alice, ci, rejectionOf, scram, tokens } from "./support/credentials.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";
import { RAW_IDENTITY, RAW_LIMITS, rawConnect, rawServer } from "./support/raw-peer.ts";
import { unreadableRejection } from "./support/unreadable-rejection.ts";

const QUICK = { reconnectMinMs: 1, reconnectMaxMs: 5 };

function offer(mechanism: string, data: string): Buffer {
  return encodeOffer(RAW_IDENTITY, RAW_LIMITS, { mechanism, data: Buffer.from(data) });
}

function hex(text: string): string {
  return Buffer.from(text).toString("hex");
}

const UNAUTHENTICATED = {
  code: "DT_RPC_REFUSED",
  status: Status.unauthenticated,
  remoteCode: "DT_RPC_UNAUTHENTICATED",
  mayHaveExecuted: false,
};

describe("a client that authenticates", () => {
  test.each([
    ["scram", alice, { kind: "scram", name: "alice" }],
    ["a token", ci, { kind: "token", name: "ci" }],
  ])("with %s has that identity on the server", async (_name, auth, identity) => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram, tokens] } });
    const client = await startClient({ address, auth });
    expect(await client.call(ECHO, 0, 5000, writeText, "hi", readText)).toBe("hi");
    const [connection] = server.connections;
    expect(connection?.peer.identity).toEqual(identity);
  });

  test("is served alongside an anonymous client if both are allowed", async () => {
    const auth = { mechanisms: [scram, anonymousAuth()] };
    const { server, address } = await startServer({ auth });
    await startClient({ address });
    await startClient({ address, auth: alice });
    const identities = [...server.connections].map(({ peer }) => peer.identity);
    expect(identities).toEqual([
      { kind: "anonymous", name: "" },
      { kind: "scram", name: "alice" },
    ]);
  });

  test("authenticates again on each connection", async () => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    const client = await startClient({ address, auth: alice, ...QUICK });
    for (let round = 0; round < 3; round++) {
      const old = client.connection;
      const [connection] = server.connections;
      await connection?.close();
      await until("a new connection", () => client.isConnected && client.connection !== old);
    }
  });

  test("can use a custom asynchronous mechanism with challenges", async () => {
    const mechanism: ServerMechanism = {
      name: "SUM",
      start() {
        const asked: number[] = [];
        return {
          async step(data) {
            await Promise.resolve();
            asked.push(Number(data.toString()));
            return asked.length < 4
              ? { kind: "challenge", data: Buffer.from(`${asked.length}`) }
              : {
                  kind: "accept",
                  identity: { kind: "sum", name: asked.join("+") },
                  data: Buffer.from("bye"),
                };
          },
        };
      },
    };
    const last: string[] = [];
    const credentials: ClientCredentials = {
      name: "SUM",
      isReplayable: false,
      start: () => ({
        first: () => Buffer.from("7"),
        step: (challenge) => Buffer.from(`${Number(challenge.toString()) * 10}`),
        finish: (data) => void last.push(data.toString()),
      }),
    };
    const { server, address } = await startServer({ auth: { mechanisms: [mechanism] } });
    await startClient({ address, auth: credentials });
    const [connection] = server.connections;
    expect(connection?.peer.identity).toEqual({ kind: "sum", name: "7+10+20+30" });
    expect(last).toEqual(["bye"]);
  });
});

describe("a server that requires authentication", () => {
  test.each([
    ["no credentials", undefined],
    ["a wrong password", scramCredentials("alice", "wonderlanD")],
    ["an unknown user", scramCredentials("mallory", "wonderland")],
    ["an unknown token", tokenCredentials("t0kem", { allowPlaintext: true })],
    ["a mechanism that it does not offer", { ...ci, name: "PLAIN" }],
  ])("rejects a client with %s", async (_name, auth) => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram, tokens] } });
    const reasons: RpcError[] = [];
    server.onRefused((error) => reasons.push(error));
    expect(await rejectionOf(address, auth)).toMatchObject(UNAUTHENTICATED);
    expect(reasons.map(({ code }) => code)).toEqual(["DT_RPC_UNAUTHENTICATED"]);
    expect(server.connections.size).toBe(0);
  });

  test("distinguishes a wrong password from an unknown user only in its own log", async () => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    const reasons: string[] = [];
    server.onRefused((error) => reasons.push(error.message));
    const wrong = await rejectionOf(address, scramCredentials("alice", "x"));
    const unknown = await rejectionOf(address, scramCredentials("mallory", "x"));
    expect(wrong.message).toBe(unknown.message);
    expect(reasons[1]).toContain("mallory");
  });

  test("rejects certificate authentication without a certificate", async () => {
    const { address } = await startServer({ auth: { mechanisms: [certificateAuth()] } });
    const auth = { ...ci, name: "EXTERNAL" };
    expect(await rejectionOf(address, auth)).toMatchObject(UNAUTHENTICATED);
  });

  test("serves no request before the client is authenticated", async () => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    let served = 0;
    server.commands.on(NOTE, () => served++);
    const peer = await rawConnect(address);
    const note = Buffer.from("0000000c 13 00 0103 00000000 00000000".replaceAll(" ", ""), "hex");
    peer.sendBytes(Buffer.concat([offer("SCRAM-SHA-256", "n,,n=alice,r=abc"), note, note]));
    expect(await peer.frame()).toContain(hex("r=abc"));
    expect(await peer.frame()).toContain(hex("DT_RPC_FIRST_FRAME"));
    await peer.closed();
    expect(served).toBe(0);
  });

  test.each([
    ["a malformed message", [offer("SCRAM-SHA-256", "n,,oops")]],
    ["an invalid mechanism name", [offer("\u0000\uffff", "x")]],
    ["a name only", [offer("SCRAM-SHA-256", "")]],
    ["64 KiB in a message", [offer("SCRAM-SHA-256", "n".repeat(65_000))]],
  ])("rejects %s", async (_name, frames) => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    const peer = await rawConnect(address);
    peer.sendBytes(Buffer.concat(frames));
    expect(await peer.frame()).toContain(hex("DT_RPC_UNAUTHENTICATED"));
    await peer.closed();
    await until("the count", () => server.counters.handshakesFailed === 1);
  });

  test("reads at most 64 KiB from a peer, across any number of frames", async () => {
    const mechanism: ServerMechanism = {
      name: "ENDLESS",
      start: () => ({ step: () => ({ kind: "challenge", data: Buffer.alloc(0) }) }),
    };
    const { server, address } = await startServer({ auth: { mechanisms: [mechanism] } });
    const peer = await rawConnect(address);
    peer.sendBytes(offer("ENDLESS", ""));
    for (let seq = 1; seq <= 7; seq++) {
      await peer.frame();
      peer.sendBytes(encodeChallengeResponse(seq, Buffer.alloc(10_000)));
    }
    expect(await peer.frame()).toContain(hex("DT_RPC_FIRST_FRAME"));
    await peer.closed();
    expect(server.counters.handshakesFailed).toBe(1);
  });

  test("treats a client's malformed rejection as a rejection", async () => {
    const { server, address } = await startServer({ auth: { mechanisms: [scram] } });
    const codes: string[] = [];
    server.onRefused(({ code }) => codes.push(code));
    const peer = await rawConnect(address);
    peer.sendBytes(offer("SCRAM-SHA-256", "n,,n=alice,r=abc"));
    await peer.frame();
    peer.sendBytes(unreadableRejection());
    await peer.closed();
    expect(codes).toEqual(["DT_RPC_REFUSED"]);
  });

  test("limits the whole exchange to the handshake timeout", async () => {
    const auth = { mechanisms: [scram] };
    const { server, address } = await startServer({ auth, handshakeTimeoutMs: 50 });
    const codes: string[] = [];
    server.onRefused(({ code }) => codes.push(code));
    const peer = await rawConnect(address);
    peer.sendBytes(offer("SCRAM-SHA-256", "n,,n=alice,r=abc"));
    await peer.closed();
    expect(codes).toEqual(["DT_RPC_HANDSHAKE_TIMEOUT"]);
  });

  test.each([
    ["rejects", () => Promise.reject(new Error("the directory is down"))],
    [
      "throws",
      () => {
        throw new Error("a bug");
      },
    ],
  ])("rejects the client if the user lookup %s", async (_name, users) => {
    const { address } = await startServer({ auth: { mechanisms: [scramAuth(users)] } });
    expect(await rejectionOf(address, alice)).toMatchObject(UNAUTHENTICATED);
  });
});

describe("a client with credentials", () => {
  /** Responds to an offer like a server without authentication, or like an impostor. */
  async function skipping(response: Buffer): Promise<RpcError> {
    const { address, peers } = await rawServer();
    const client = new RpcClient({ address, auth: alice });
    const connecting = failureOf(client.connect());
    await until("a connection", () => peers.length > 0);
    await peers[0]!.frame();
    peers[0]!.sendBytes(response);
    const error = await connecting;
    await client.close();
    await peers[0]!.closed();
    return error;
  }

  const accepted = (data: string): Buffer =>
    encodeAcceptance(1, RAW_IDENTITY, RAW_LIMITS, {
      mechanism: "SCRAM-SHA-256",
      data: Buffer.from(data),
    });

  test.each([
    ["skips authentication", encodeAcceptance(1, RAW_IDENTITY, RAW_LIMITS)],
    ["accepts without a challenge", accepted("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")],
    [
      "names another mechanism",
      encodeAcceptance(1, RAW_IDENTITY, RAW_LIMITS, { mechanism: "TOKEN", data: Buffer.alloc(0) }),
    ],
  ])("rejects a server that %s", async (_name, response) => {
    const error = await skipping(response);
    expect(error).toMatchObject({ code: "DT_RPC_UNAUTHENTICATED", mayHaveExecuted: false });
  });

  test("rejects a real server without authentication", async () => {
    const { server, address } = await startServer();
    expect((await rejectionOf(address, alice)).code).toBe("DT_RPC_UNAUTHENTICATED");
    await until("the end of the connection", () => server.connections.size === 0);
  });

  test("rejects a server that does not know the password", async () => {
    const impostor = parseScramSecret(await makeScramSecret("guess", { iterations: 4096 }));
    const blind: ServerMechanism = {
      name: "SCRAM-SHA-256",
      start(context) {
        const real = scramAuth(() => impostor).start(context);
        let isFirst = true;
        return {
          async step(data) {
            const step = await real.step(data);
            const isChallenge = isFirst;
            isFirst = false;
            return isChallenge
              ? step
              : {
                  kind: "accept",
                  identity: { kind: "scram", name: "alice" },
                  data: Buffer.from("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="),
                };
          },
        };
      },
    };
    const { address } = await startServer({ auth: { mechanisms: [blind] } });
    expect((await rejectionOf(address, alice)).code).toBe("DT_RPC_UNAUTHENTICATED");
  });

  test("sends no token over a network without TLS", () => {
    const auth = tokenCredentials("t0ken");
    const address = { host: "127.0.0.1", port: 1 };
    expect(() => new RpcClient({ address, auth })).toThrow(/DT_RPC_OPTIONS: auth: /u);
    expect(() => new RpcClient({ address: { path: "/tmp/x" }, auth })).not.toThrow();
  });
});

test("lists all invalid authentication options", async () => {
  const { RpcServer } = await import("../src/index.ts");
  const auth = { mechanisms: [tokens, tokens], maxLoginFailures: -1, what: 1 };
  expect(() => new RpcServer({ auth })).toThrow(
    /"TOKEN" is a duplicate.*auth\.what: unknown.*auth\.maxLoginFailures/u,
  );
  expect(() => new RpcServer({ auth: { mechanisms: [] } })).toThrow(
    /auth\.mechanisms: must not be empty/u,
  );
  expect(() => tokenAuth([{ name: "x", sha256: "t0ken" }])).toThrow(RangeError);
  expect(() => scramCredentials("", "x")).toThrow(RangeError);
});
