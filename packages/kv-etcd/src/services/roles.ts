import { isAscii } from "node:buffer";
import type { KvPermission } from "@dt/kv";
import type { EtcdRole, EtcdRoles } from "../etcd-host.ts";
import { EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { callerOf, type EtcdOrigin } from "./auth.ts";
import { toBytes, toText, type EtcdStore } from "./store.ts";

interface Permission {
  readonly permType?: "READ" | "WRITE" | "READWRITE";
  readonly key?: Uint8Array;
  readonly range_end?: Uint8Array;
}

interface NamedRole {
  readonly name?: string;
  readonly role?: string;
}

type Scope = Omit<EtcdRole["grants"][number], "right">;

const NOTHING = new Uint8Array();

export async function userList(store: EtcdStore): Promise<Plain> {
  const users = await store.host.access.roles.users();
  return { header: store.header(), users: users.map(({ name }) => name) };
}

export async function userGet(store: EtcdStore, { name = "" }: NamedRole): Promise<Plain> {
  const users = await store.host.access.roles.users();
  const found = users.find((user) => user.name === name);
  if (found === undefined) {
    throw failedPrecondition("user name not found");
  }
  return { header: store.header(), roles: found.roles };
}

export async function userGrantRole(
  store: EtcdStore,
  { user = "", role = "" }: NamedRole & { readonly user?: string },
  origin: EtcdOrigin,
): Promise<Plain> {
  await userGet(store, { name: user });
  await findRole(store, role);
  await (await rolesFor(store, origin)).assign(user, [role], []);
  return { header: store.header() };
}

export async function userRevokeRole(
  store: EtcdStore,
  { name = "", role = "" }: NamedRole,
  origin: EtcdOrigin,
): Promise<Plain> {
  const { roles } = await userGet(store, { name });
  if (!(roles as readonly string[]).includes(role)) {
    throw failedPrecondition("role is not granted to the user");
  }
  await (await rolesFor(store, origin)).assign(name, [], [role]);
  return { header: store.header() };
}

export async function roleList(store: EtcdStore): Promise<Plain> {
  const roles = await store.host.access.roles.all();
  return { header: store.header(), roles: roles.map(({ name }) => name) };
}

export async function roleAdd(
  store: EtcdStore,
  { name = "" }: NamedRole,
  origin: EtcdOrigin,
): Promise<Plain> {
  const roles = await rolesFor(store, origin);
  if ((await roles.all()).some((role) => role.name === name)) {
    throw failedPrecondition("role name already exists");
  }
  await roles.add(name);
  return { header: store.header() };
}

export async function roleDelete(
  store: EtcdStore,
  { role = "" }: NamedRole,
  origin: EtcdOrigin,
): Promise<Plain> {
  await findRole(store, role);
  await (await rolesFor(store, origin)).remove(role);
  return { header: store.header() };
}

export async function roleGet(store: EtcdStore, { role = "" }: NamedRole): Promise<Plain> {
  const { grants } = await findRole(store, role);
  const perm = grants.map(({ right, ...scope }) => ({
    permType: right === "read" ? "READ" : "READWRITE",
    ...toRange(scope),
  }));
  return { header: store.header(), perm };
}

export async function roleGrant(
  store: EtcdStore,
  { name = "", perm = {} }: NamedRole & { readonly perm?: Permission },
  origin: EtcdOrigin,
): Promise<Plain> {
  await findRole(store, name);
  const { permType = "READ" } = perm;
  if (permType === "WRITE") {
    throw unsupported("write-only permissions are not supported; use readwrite");
  }
  const right = permType === "READ" ? "read" : "write";
  await setPermission(await rolesFor(store, origin), name, right, toScope(perm));
  return { header: store.header() };
}

export async function roleRevoke(
  store: EtcdStore,
  { role = "", ...range }: NamedRole & Permission,
  origin: EtcdOrigin,
): Promise<Plain> {
  const scope = toScope(range);
  const { grants } = await findRole(store, role);
  const alike = grants.filter(({ isBytePrefix = false }) => isBytePrefix === scope.isBytePrefix);
  if (!alike.some(({ prefix }) => prefix === scope.prefix)) {
    throw failedPrecondition("permission is not granted to the role");
  }
  await setPermission(await rolesFor(store, origin), role, null, scope);
  return { header: store.header() };
}

/** Null revokes the permission. */
function setPermission(
  roles: EtcdRoles,
  role: string,
  right: KvPermission | null,
  { prefix, isBytePrefix }: Scope,
): Promise<void> {
  if (isBytePrefix !== true) {
    return right === null ? roles.revoke(role, prefix) : roles.grant(role, right, prefix);
  }
  if (roles.setBytePrefix === undefined) {
    throw unsupported("a permission must cover a prefix that ends with a slash");
  }
  return roles.setBytePrefix(role, right, prefix);
}

async function rolesFor(store: EtcdStore, origin: EtcdOrigin): Promise<EtcdRoles> {
  const { roles } = store.host.access;
  return roles.changedBy?.(await callerOf(store, origin)) ?? roles;
}

async function findRole(store: EtcdStore, name: string): Promise<EtcdRole> {
  const found = (await store.host.access.roles.all()).find((role) => role.name === name);
  if (found === undefined) {
    throw failedPrecondition("role name not found");
  }
  return found;
}

/** A permission covers all keys, a directory, or a byte prefix that does not end with a slash. */
function toScope({ key = NOTHING, range_end: end = NOTHING }: Permission): Scope {
  const from = toText(key);
  const to = toText(end);
  if (to === "\0" && (from === "" || from === "\0")) {
    return { prefix: "", isBytePrefix: false };
  }
  if (from === "") {
    throw rejected("key is not provided");
  }
  const isBytePrefix = !from.endsWith("/");
  if (to !== toText(endOfPrefix(key)) || (isBytePrefix && !isAscii(key))) {
    throw unsupported(
      "a permission must cover a prefix that ends with a slash, or an ASCII prefix",
    );
  }
  const prefix = isBytePrefix ? from : Buffer.from(key).toString().replace(/^\//u, "").slice(0, -1);
  return { prefix, isBytePrefix };
}

function toRange({ prefix, isBytePrefix }: Scope): Permission {
  const key = Buffer.from(isBytePrefix === true ? prefix : `/${prefix}/`);
  return prefix === ""
    ? { key: toBytes("\0"), range_end: toBytes("\0") }
    : { key, range_end: endOfPrefix(key) };
}

function endOfPrefix(key: Uint8Array): Uint8Array {
  return key.map((byte, at) => (at === key.length - 1 ? byte + 1 : byte));
}

function failedPrecondition(text: string): EtcdError {
  return new EtcdError(GrpcStatus.precondition, `etcdserver: ${text}`);
}

function unsupported(text: string): EtcdError {
  return new EtcdError(GrpcStatus.unimplemented, `etcdserver: ${text}`);
}
