import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import { describeDenial } from "@dt/kv/internal";
import type { Reservation } from "@dt/rpc/internal";
import type { EtcdCaller, EtcdPermission } from "../etcd-host.ts";
import { EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { toBytes, type EtcdStore } from "./store.ts";

/** The source of a request. */
export interface EtcdOrigin {
  readonly socket: Socket;
  /** Empty if the request has no token. */
  readonly token: string;
  /** The token was valid for an earlier request of this stream, so its expiry no longer matters. */
  isAuthenticated?: boolean;
  /** The response stream. */
  readonly response: Writable;
  /** Holds the memory of the response until it is sent. */
  readonly memory: Reservation;
}

/** Returns a signal that is aborted when the response stream closes. */
export function endOf({ response }: EtcdOrigin): AbortSignal {
  const end = new AbortController();
  if (response.destroyed) {
    end.abort();
  }
  response.once("close", () => end.abort());
  return end.signal;
}

/** A permission that a request requires. */
export interface RequiredPermission {
  readonly right: EtcdPermission;
  readonly key: string;
  /** The permission must cover every key that starts with `key`. */
  readonly isPrefix: boolean;
}

/** Reading an address through the socket proxy of HTTP/2 is slow. */
const addresses = new WeakMap<Socket, string>();

/** Identifies the caller. Rejects with an EtcdError if it is not authenticated. */
export async function callerOf(
  { host: { access } }: EtcdStore,
  origin: EtcdOrigin,
): Promise<EtcdCaller> {
  const { socket, token, isAuthenticated } = origin;
  const hasToken = access.isOn && token !== "";
  const identity = hasToken
    ? await access.findToken(token, isAuthenticated)
    : await access.identify(socket);
  if (identity === null) {
    throw hasToken
      ? new EtcdError(GrpcStatus.unauthenticated, "etcdserver: invalid auth token")
      : rejected("user name is empty");
  }
  origin.isAuthenticated = true;
  let address = addresses.get(socket);
  if (address === undefined) {
    address = `${socket.remoteAddress}:${socket.remotePort}`;
    addresses.set(socket, address);
  }
  return { identity, address };
}

/** Rejects with an EtcdError unless the caller has all the permissions. `isStale` allows the last known permissions. */
export async function mustAllow(
  store: EtcdStore,
  caller: EtcdCaller,
  needs: readonly RequiredPermission[],
  isStale: boolean = false,
): Promise<void> {
  if (needs.length > 0 && store.host.access.isOn) {
    // Permissions refer to the store's keys, so it must exist first.
    await store.client();
    await store.host.access.whenCurrent?.(caller, isStale);
    const missing = findMissing(store, caller, needs);
    if (missing !== undefined) {
      const { right, key, isPrefix } = missing;
      throw denied(
        right === "admin"
          ? `permission denied: ${caller.identity.kind}:${caller.identity.name} is not a cluster administrator`
          : describeDenial(caller.identity, right, toBytes(key).toString(), isPrefix),
      );
    }
  }
}

/** Returns the first permission that the caller lacks. */
export function findMissing(
  { host: { access } }: EtcdStore,
  caller: EtcdCaller,
  needs: readonly RequiredPermission[],
): RequiredPermission | undefined {
  return needs.find(
    ({ right, key, isPrefix }) =>
      // Permission prefixes are UTF-8 strings.
      !access.allows(caller, right, toBytes(key).toString(), isPrefix),
  );
}

export const DENIED = "etcdserver: permission denied";

export function denied(reason: string): EtcdError {
  return new EtcdError(GrpcStatus.denied, DENIED, { reason });
}

export async function authStatus(store: EtcdStore): Promise<Plain> {
  await store.host.refreshTerm?.();
  return { header: store.header(), enabled: store.host.access.isOn };
}

interface Credentials {
  readonly name?: string;
  readonly password?: string;
}

/** The only request that needs no authentication. */
export async function authenticate(
  store: EtcdStore,
  { name = "", password = "" }: Credentials,
  { socket }: EtcdOrigin,
): Promise<Plain> {
  const { access } = store.host;
  if (!access.isOn) {
    throw new EtcdError(GrpcStatus.precondition, "etcdserver: authentication is not enabled");
  }
  const token = await access.logIn(socket, name, password);
  if (token === null) {
    throw rejected("authentication failed, invalid user ID or password");
  }
  await store.host.refreshTerm?.();
  return { header: store.header(), token };
}
