import type { Socket } from "node:net";
import type { DenialLog, AclGuard } from "@dt/cluster/internal";
import type { RaftClient } from "@dt/raft";
import type { ServerMechanism } from "@dt/rpc";
import { expect, it } from "vitest";
import type { Security } from "../security/security.ts";
import { ClientAccess } from "./client-access.ts";
import type { EtcdGroup } from "./etcd-group.ts";
import { EtcdLogins } from "./etcd-logins.ts";

const scram: ServerMechanism = {
  name: "SCRAM-SHA-256",
  start: () => {
    throw new Error("nobody logs in here");
  },
};
const security = {
  loginOptions: { auth: { mechanisms: [scram] } },
  openLogins: { track: (mechanism: unknown) => mechanism },
} as unknown as Security;
const guard = { onChange: new Set() } as unknown as AclGuard;
const access = new ClientAccess(security, guard, {} as DenialLog);

const from = (remoteAddress: string): Socket => ({ remoteAddress }) as Socket;

it("accepts a plaintext password without TLS only from loopback", async () => {
  const offered = (address: string): string[] =>
    access.mechanisms(from(address)).map(({ name }) => name);
  expect(offered("127.0.0.1")).toEqual([scram.name, "PLAIN"]);
  expect(offered("192.0.2.1")).toEqual([scram.name]);

  const logins = new EtcdLogins(access, () => ({}) as RaftClient, {} as EtcdGroup);
  const login = logins.logIn(from("192.0.2.1"), "alice", "secret");
  await expect(login).rejects.toThrow("passwords are only accepted over TLS");
});
