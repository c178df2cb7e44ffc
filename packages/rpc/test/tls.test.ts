import { readdirSync } from "node:fs";
import { connect as connectTls } from "node:tls";
import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { encodeOffer } from "../src/handshake/handshake-frame.ts";
import {
  RpcClient,
  RpcPool,
  RpcServer,
  Status,
  certificateAuth,
  certificateCredentials,
  tokenAuth,
  tokenCredentials,
  tokenDigest,
  type Address,
  type ClientOptions,
  type ClientTls,
  type RpcError,
  type Logger,
  type ServerOptions,
} from "../src/index.ts";
import { ECHO, readLength, readText, writeBytes, writeText } from "./support/bodies.ts";
import { Authority } from "./support/certificates.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";
import { RAW_IDENTITY, RAW_LIMITS, RawPeer, rawConnect } from "./support/raw-peer.ts";

const ours = await Authority.create("ours");
const theirs = await Authority.create("theirs");
const server1 = await ours.issue("server one");
const alice = await ours.issue("alice");
const CA = { ca: ours.cert };

async function rejectionOf(
  address: Address,
  tls: ClientTls,
  options: Omit<ClientOptions, "address" | "tls"> = {},
): Promise<RpcError> {
  const client = new RpcClient({ address, tls, ...options });
  const error = await failureOf(client.connect({ timeoutMs: 0 }));
  await client.close();
  return error;
}

describe("TLS", () => {
  test("carries calls of every size in both directions", async () => {
    const { address } = await startServer({ tls: server1 });
    const client = await startClient({ address, tls: CA });
    const sizes = [0, 1, 16_383, 16_384, 16_385, 65_536, 1_000_000];
    const calls = sizes.map((size) =>
      client.call(ECHO, 0, 60_000, writeBytes, Buffer.alloc(size, size), readLength),
    );
    expect(await Promise.all(calls)).toEqual(sizes);
    const many = Array.from({ length: 5000 }, (_, index) =>
      client.call(ECHO, 0, 60_000, writeText, `${index}`, readText),
    );
    expect(await Promise.all(many)).toEqual(Array.from(many, (_, index) => `${index}`));
  });

  test("an error before a server accepts the connection is no TLS error", async () => {
    const { server, address } = await startServer({ tls: server1 });
    await server.close();
    const named = { ...address, host: "db.example" };
    const addresses = [
      { address: "::1", family: 6 },
      { address: "127.0.0.1", family: 4 },
    ];
    expect(
      await rejectionOf(named, CA, { lookup: (_host, _options, done) => done(null, addresses) }),
    ).toMatchObject({
      fault: { code: "DT_RPC_CONNECT", errno: "ECONNREFUSED" },
      cause: expect.any(AggregateError),
    });
    const cause = new Error("the registry is down");
    expect(
      await rejectionOf(named, CA, {
        lookup: (_host, _options, done) => setImmediate(done, cause, []),
      }),
    ).toMatchObject({ code: "DT_RPC_CONNECT", cause });
  });

  test("verifies the host name or serverName, and supports TLS 1.3 only", async () => {
    const named = await ours.issue("named", { hosts: ["db.example"] });
    const { address } = await startServer({ tls: { ...named, minVersion: "TLSv1.3" } });
    expect(await rejectionOf(address, CA)).toMatchObject({
      code: "DT_RPC_TLS",
      fault: { reason: "ERR_TLS_CERT_ALTNAME_INVALID" },
    });
    const client = await startClient({ address, tls: { ...CA, serverName: "db.example" } });
    expect(await client.call(ECHO, 0, 5000, writeText, "hi", readText)).toBe("hi");
  });

  test("allows token authentication", async () => {
    const mechanisms = [tokenAuth([{ name: "ci", sha256: tokenDigest("t0ken") }])];
    const { server, address } = await startServer({ tls: server1, auth: { mechanisms } });
    await startClient({ address, tls: CA, auth: tokenCredentials("t0ken") });
    const [connection] = server.connections;
    expect(connection?.peer.identity).toEqual({ kind: "token", name: "ci" });
  });

  test("times out if the peer sends nothing", async () => {
    const { server, address } = await startServer({ tls: server1, handshakeTimeoutMs: 30 });
    const reasons: unknown[] = [];
    server.onRefused(({ fault }) => reasons.push(fault));
    const peer = await rawConnect(address);
    await peer.closed();
    expect(reasons).toMatchObject([{ code: "DT_RPC_TLS", reason: "ERR_TLS_HANDSHAKE_TIMEOUT" }]);
  });

  test("times out if no RPC handshake follows", async () => {
    const { server, address } = await startServer({ tls: server1, handshakeTimeoutMs: 100 });
    const codes: unknown[] = [];
    server.onRefused(({ code }) => codes.push(code));
    const socket = connectTls({ ...address, ...CA });
    const peer = new RawPeer(socket);
    await peer.closed();
    await until("the end of the handshake", () => codes.length > 0);
    expect(server.connections.size).toBe(0);
  });

  test("reads frames that follow the handshake in the same record", async () => {
    const { address } = await startServer({ tls: server1 });
    const peer = new RawPeer(connectTls({ ...address, ...CA }));
    const request = Buffer.from("0000000e1100010000000007000000006869", "hex");
    peer.sendBytes(Buffer.concat([encodeOffer(RAW_IDENTITY, RAW_LIMITS), request]));
    await peer.frame();
    expect(await peer.frame()).toBe("0000000e" + "12000100" + "00000007" + "00000000" + "6869");
  });
});

describe("a client rejects a server whose certificate", () => {
  test.each([
    ["is from another CA", theirs.issue("x"), "UNABLE_TO_VERIFY_LEAF_SIGNATURE"],
    ["has expired", ours.expired("x"), "CERT_HAS_EXPIRED"],
    [
      "is not yet valid",
      ours.issue("x", { notBefore: new Date(Date.now() + 86_400_000) }),
      "CERT_NOT_YET_VALID",
    ],
    ["is for another host", ours.issue("x", { hosts: ["other"] }), "ERR_TLS_CERT_ALTNAME_INVALID"],
  ])("%s", async (_name, certificate, reason) => {
    const { server, address } = await startServer({ tls: await certificate });
    const error = await rejectionOf(address, CA);
    expect(error).toMatchObject({ code: "DT_RPC_TLS", mayHaveExecuted: false, fault: { reason } });
    expect(error.cause).toBeInstanceOf(Error);
    await until("the count at the server", () => server.counters.handshakesFailed === 1);
    expect(server.connections.size).toBe(0);
  });

  test("is not trusted by this machine, if no CA is given", async () => {
    const { address } = await startServer({ tls: server1 });
    expect((await rejectionOf(address, {})).code).toBe("DT_RPC_TLS");
  });

  test("is untrusted, even if the environment disables verification", async () => {
    vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
    onTestFinished(() => {
      vi.unstubAllEnvs();
    });
    const { address } = await startServer({ tls: server1 });
    expect((await rejectionOf(address, {})).code).toBe("DT_RPC_TLS");
  });
});

describe("a server that requires certificates", () => {
  const required = { ...server1, ...CA, clientCertificate: "required" } as const;

  test("identifies clients by their certificates", async () => {
    const { server, address } = await startServer({
      tls: required,
      auth: { mechanisms: [certificateAuth()] },
    });
    await startClient({ address, tls: { ...CA, ...alice }, auth: certificateCredentials() });
    const [connection] = server.connections;
    expect(connection?.peer.identity).toEqual({ kind: "mtls", name: "alice" });
  });

  test.each([
    ["none", Promise.resolve({}), "no trusted certificate|UNABLE_TO_GET_ISSUER_CERT"],
    ["a certificate from another CA", theirs.issue("alice"), "UNABLE_TO_VERIFY_LEAF_SIGNATURE"],
    ["an expired certificate", ours.expired("alice"), "CERT_HAS_EXPIRED"],
  ])("reports the reason when it rejects a client with %s", async (_name, certificate, reason) => {
    const { server, address } = await startServer({ tls: required });
    const error = await rejectionOf(address, { ...CA, ...(await certificate) });
    expect(error).toMatchObject({
      code: "DT_RPC_REFUSED",
      status: Status.unauthenticated,
      remoteCode: "DT_RPC_CERTIFICATE",
    });
    expect(error.message).toMatch(new RegExp(reason, "u"));
    expect(server.connections.size).toBe(0);
  });

  test("does not treat a resumed session as a certificate that was never presented", async () => {
    const { server, address } = await startServer({ tls: required });
    const target = { ...address, ...CA };
    const sessions: Buffer[] = [];
    const first = connectTls(target);
    first.on("session", (session: Buffer) => sessions.push(session));
    await new RawPeer(first).closed();
    const [session] = sessions;
    const second = connectTls({ ...target, ...(session === undefined ? {} : { session }) });
    let wasReused = false;
    second.on("secureConnect", () => {
      wasReused = second.isSessionReused();
    });
    const peer = new RawPeer(second);
    peer.sendBytes(encodeOffer(RAW_IDENTITY, RAW_LIMITS));
    expect(await peer.frame()).toContain(Buffer.from("DT_RPC_CERTIFICATE").toString("hex"));
    expect(wasReused).toBe(true);
    expect(server.connections.size).toBe(0);
  });

  test("derives no identity from an untrusted certificate when certificates are optional", async () => {
    const { address } = await startServer({
      tls: { ...required, clientCertificate: "optional" },
      auth: { mechanisms: [certificateAuth()] },
    });
    const auth = certificateCredentials();
    const forged = await theirs.issue("alice");
    for (const tls of [CA, { ...CA, ...forged }]) {
      const error = await rejectionOf(address, tls, { auth });
      expect(error.remoteCode).toBe("DT_RPC_UNAUTHENTICATED");
    }
    await startClient({ address, tls: { ...CA, ...alice }, auth });
  });

  test("lets nameOf choose a name other than the common name", async () => {
    const mechanism = certificateAuth({
      nameOf: ({ subjectAltName }) => subjectAltName?.split(", ")[0] ?? null,
    });
    const auth = { mechanisms: [mechanism] };
    const { server, address } = await startServer({ tls: required, auth });
    await startClient({ address, tls: { ...CA, ...alice }, auth: certificateCredentials() });
    const [connection] = server.connections;
    expect(connection?.peer.identity.name).toBe("IP Address:127.0.0.1");
  });
});

describe("TLS mismatches", () => {
  test("a plaintext client fails with a code", async () => {
    const { server, address } = await startServer({ tls: server1 });
    const client = new RpcClient({ address });
    const error = await failureOf(client.connect({ timeoutMs: 0 }));
    await client.close();
    expect(["DT_RPC_PROTOCOL", "DT_RPC_CONNECT"]).toContain(error.code);
    expect(error.message).toContain("may require TLS");
    await until("the count at the server", () => server.counters.handshakesFailed === 1);
  });

  test("a plaintext server fails with a code, and reports that the peer uses TLS", async () => {
    const { server, address } = await startServer();
    const facts: string[] = [];
    server.onRefused(({ message }) => facts.push(message));
    const error = await rejectionOf(address, CA);
    expect(error.code).toBe("DT_RPC_TLS");
    expect(error.message).toContain("the peer probably does not use TLS");
    expect(facts.join()).toContain("the peer uses TLS");
  });

  test("an untrusted certificate is named as the cause", async () => {
    const { address } = await startServer({ tls: server1 });
    expect((await rejectionOf(address, {})).message).toContain("not signed by a trusted CA");
  });

  test.each(["TLSv1", "TLSv1.1"] as const)("%s is rejected", async (maxVersion) => {
    const { server, address } = await startServer({ tls: server1 });
    const { promise, resolve, reject } = Promise.withResolvers<Error>();
    const ciphers = "DEFAULT@SECLEVEL=0";
    const socket = connectTls({ ...address, ...CA, minVersion: "TLSv1", maxVersion, ciphers }, () =>
      reject(new Error(`connected with ${String(socket.getProtocol())}`)),
    );
    socket.on("error", resolve);
    await promise;
    await until("the count at the server", () => server.counters.handshakesFailed === 1);
  });
});

describe("the lifecycle of TLS connections", () => {
  test("N12 repeated certificate failures leak no files, and a valid certificate is accepted immediately", async () => {
    const foreign = await theirs.issue("foreign");
    const { server, address } = await startServer({ tls: foreign, maxConnections: 50 });
    await rejectionOf(address, CA);
    const openFiles = (): number => readdirSync("/proc/self/fd").length;
    const before = process.platform === "linux" ? openFiles() : 0;
    const client = new RpcClient({ address, tls: CA, reconnectMinMs: 1, reconnectMaxMs: 1 });
    const codes = new Set<string>();
    client.onAttemptFailed(({ code }) => codes.add(code));
    client.connect().catch(() => {});
    await until("two hundred attempts", () => client.counters.attemptsFailed >= 200);
    expect([...codes]).toEqual(["DT_RPC_TLS"]);
    server.reloadTls(server1);
    await until("the connection with the good one", () => client.isConnected);
    expect(await client.call(ECHO, 0, 60_000, writeText, "in", readText)).toBe("in");
    if (process.platform === "linux") {
      await until("the end of all sockets", () => openFiles() <= before + 4);
    }
    expect(server.connections.size).toBe(1);
    await client.close();
  });

  test("connections beyond the limit are dropped, and pending handshakes count toward it", async () => {
    const { server, address } = await startServer({ tls: server1, maxConnections: 2 });
    const silent = await rawConnect(address);
    await startClient({ address, tls: CA });
    const error = await rejectionOf(address, CA);
    expect(error.code).toBe("DT_RPC_CONNECT");
    silent.socket.destroy();
    await until("the end of the silent one", () => server.counters.handshakesFailed >= 2);
    await startClient({ address, tls: CA });
  });

  test("a client connects despite a flood of unfinished handshakes, and one that hangs up causes no warning", async () => {
    const handshakeTimeoutMs = 3_600_000;
    const options = { tls: server1, maxHandshakes: 4, handshakeTimeoutMs };
    const [info, warn] = [vi.fn<Logger["info"]>(), vi.fn<Logger["warn"]>()];
    const logger = { debug() {}, info, warn, error() {} };
    const { server, address } = await startServer(options, { logger });
    (await rawConnect(address)).socket.destroy();
    const secured = connectTls({ ...address, ...CA }, () => secured.end()).resume();
    await until("both to hang up", () => server.counters.handshakesFailed === 2);
    expect(warn).not.toHaveBeenCalled();
    expect(info).toHaveBeenCalledWith(
      { address: expect.any(String) as unknown },
      "client closed the connection during the handshake",
    );
    const silent = await Promise.all(Array.from({ length: 20 }, () => rawConnect(address)));
    const client = await startClient({ address, tls: CA });
    expect(await client.call(ECHO, 0, 60_000, writeText, "in", readText)).toBe("in");
    await until("the oldest to go", () => silent.filter(({ isClosed }) => !isClosed).length <= 4);
    expect(warn.mock.calls[0]).toMatchObject([
      { err: { fault: { reason: "DT_RPC_TOO_MANY_HANDSHAKES" } } },
      "handshake failed",
    ]);
    expect(server.connections.size).toBe(1);
  });

  test("connections in any state close with the server", async () => {
    const { server, address } = await startServer({ tls: server1 });
    const silent = await rawConnect(address);
    const secured = new RawPeer(connectTls({ ...address, ...CA }));
    const client = await startClient({ address, tls: CA });
    await until("the TLS connection", () => secured.socket.readyState === "open");
    const calls = client.call(ECHO, 0, 60_000, writeText, "last", readText);
    expect(await calls).toBe("last");
    await server.close({ drainMs: 5000 });
    await Promise.all([silent.closed(), secured.closed()]);
    expect(server.connections.size).toBe(0);
  });
});

test("lists all invalid TLS options", () => {
  const bad: [ServerOptions, RegExp][] = [
    [{ tls: {} }, /tls\.cert: a server needs/u],
    [{ tls: { cert: server1.cert } }, /cert and key must be set together/u],
    [{ tls: { cert: "x", key: "y" } }, /tls\.cert: no certificate/u],
    [{ tls: { ...server1, key: alice.key } }, /tls: .*(mismatch|key)/iu],
    [{ tls: { ...server1, clientCertificate: "optional" } }, /tls\.ca: required to verify/u],
    [{ tls: { ...server1, minVersion: "TLSv1.1" as "TLSv1.2" } }, /tls\.minVersion: /u],
    [{ tls: { ...server1, what: 1 } as object }, /tls\.what: unknown/u],
  ];
  for (const [options, message] of bad) {
    expect(() => new RpcServer(options)).toThrow(message);
  }
});

describe("a value without a certificate is rejected, and never falls back to Node's default CAs", () => {
  const damaged = ours.cert.replace(/\n[\w+/]{8}/u, "\n!");
  test.each([
    ["an empty string", "", "no certificate in PEM format"],
    ["an empty buffer", Buffer.alloc(0), "no certificate in PEM format"],
    ["an empty list", [], "an empty list"],
    ["a list with an empty string", [ours.cert, ""], "no certificate in PEM format"],
    ["a key", server1.key, "no certificate in PEM format"],
    [
      "a bundle with a corrupt certificate",
      `${ours.cert}\n${damaged}`,
      "certificate 2 of 2 cannot be read",
    ],
    ["null", null, "must be a string or a Buffer"],
  ])("%s as ca", async (_name, given, problem) => {
    const ca = given as string;
    const address = { host: "127.0.0.1", port: 1 };
    const tls = { ...server1, clientCertificate: "required" } as const;
    const server = new RpcServer({ tls: { ...tls, ca: ours.cert } });
    const client = new RpcClient({ address, tls: CA });
    for (const use of [
      () => new RpcClient({ address, tls: { ca } }),
      () => new RpcPool({ addresses: [address], tls: { ca } }),
      () => new RpcServer({ tls: { ...tls, ca } }),
      () => client.reloadTls({ ca }),
      () => server.reloadTls({ ...tls, ca }),
    ]) {
      expect(use).toThrow(`DT_RPC_OPTIONS: tls.ca: ${problem}`);
    }
  });

  test("an empty string as cert and key", () => {
    expect(() => new RpcServer({ tls: { cert: "", key: " \n" } })).toThrow(
      "tls.cert: no certificate in PEM format; tls.key: empty",
    );
  });
});

test("accepts a byte order mark before a certificate or key", async () => {
  const mark = "\ufeff";
  const { address } = await startServer({
    tls: { cert: mark + server1.cert, key: Buffer.from(mark + server1.key) },
  });
  await startClient({ address, tls: { ca: mark + ours.cert } });
});
