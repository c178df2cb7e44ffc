import { TLSSocket } from "node:tls";
import { expect, test } from "vitest";
import { RpcClient, anonymousAuth, type ServerMechanism } from "../src/index.ts";
import { Authority } from "./support/certificates.ts";
import { startClient, startServer } from "./support/pair.ts";

const authority = await Authority.create("ours");
const CA = { ca: authority.cert };
const named = await authority.issue("named", {
  hosts: ["localhost", "127.0.0.1", "::1", "db.example"],
});

test.each([
  ["the host of the address", "localhost", undefined, "localhost"],
  ["the name in the options", "127.0.0.1", "db.example", "db.example"],
  ["that name without its last dot", "127.0.0.1", "db.example.", "db.example"],
  ["no name for an IP address", "127.0.0.1", undefined, false],
  ["no name for the same one in the options", "127.0.0.1", "127.0.0.1", false],
  ["no name for another IP address in the options", "localhost", "127.0.0.1", false],
  ["no name for an IPv6 address", "127.0.0.1", "::1", false],
])("a client sends as its server name %s", async (_name, host, serverName, expected) => {
  const asked: unknown[] = [];
  const anonymous = anonymousAuth();
  const mechanism: ServerMechanism = {
    ...anonymous,
    start(context) {
      const { socket } = context;
      asked.push(socket instanceof TLSSocket ? Reflect.get(socket, "servername") : null);
      return anonymous.start(context);
    },
  };
  const { address } = await startServer({ tls: named, auth: { mechanisms: [mechanism] } });
  const port = "port" in address ? address.port : 0;
  const tls = { ...CA, ...(serverName === undefined ? {} : { serverName }) };
  await startClient({ address: { host, port }, tls });
  expect(asked).toEqual([expected]);
});

test.each(["", "a b", "[::1]", "db.example:7001", 7])(
  "%j is not a valid server name",
  (serverName) => {
    const address = { host: "127.0.0.1", port: 1 };
    const tls = { ...CA, serverName: serverName as string };
    expect(() => new RpcClient({ address, tls })).toThrow("DT_RPC_OPTIONS: tls.serverName: ");
  },
);

test("rejects a certificate that lacks the IP address given as serverName", async () => {
  const { address } = await startServer({ tls: named });
  const client = new RpcClient({ address, tls: { ...CA, serverName: "10.0.0.5" } });
  const reason = "ERR_TLS_CERT_ALTNAME_INVALID";
  await expect(client.connect()).rejects.toMatchObject({ fault: { code: "DT_RPC_TLS", reason } });
  await client.close();
});
