import type { OptionChecker } from "@dt/codec/internal";
import type { LoginOptions } from "@dt/rpc";
import { linkOptionsOf } from "@dt/rpc/internal";
import { RaftClient, type RaftClientOptions } from "./raft-client.ts";

export { isDtError, type DtError } from "@dt/rpc";

type ConnectOptions = LoginOptions & Pick<RaftClientOptions, "timeoutMs" | "zone">;

/** The options that every `connect` accepts, for an `OptionChecker`. */
export const CONNECT_DEFAULTS: Record<keyof ConnectOptions, undefined> = {
  tls: undefined,
  user: undefined,
  password: undefined,
  token: undefined,
  auth: undefined,
  timeoutMs: undefined,
  zone: undefined,
};

/** Creates a client for `open`, whose result owns it. Closes the client if `open` fails. `checker` reports conflicting options. */
export async function openWithClient<T>(
  endpoints: RaftClientOptions["endpoints"],
  options: ConnectOptions,
  checker: OptionChecker,
  open: (raft: RaftClient) => Promise<T>,
): Promise<T> {
  const { timeoutMs, zone } = options;
  const raft = new RaftClient({ endpoints, timeoutMs, zone, rpc: linkOptionsOf(options, checker) });
  try {
    return await open(raft);
  } catch (error) {
    await raft.close();
    throw error;
  }
}

/** Resolves with `owner` when one node has accepted the login of its client, and has named the other nodes. */
export async function whenConnected<T extends { readonly raft: RaftClient }>(owner: T): Promise<T> {
  await owner.raft.discover();
  return owner;
}
