import { tryParseJson } from "@dt/codec/internal";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { identitySet } from "./identity-set.ts";
import * as z from "zod";

export const ROLES = "rights/roles";
export const USERS = "rights/users";
export const SWITCH_KEY = "rights/switch";
export const QUOTAS_KEY = "rights/quotas";

/** Used instead of a group id for permissions on topics, which share one namespace. */
export const TOPIC_SPACE = 0;

/** The group id, or TOPIC_SPACE, that a request refers to. */
export function spaceOf({
  groupId,
  isTopic,
}: {
  readonly groupId: number;
  readonly isTopic: boolean;
}): number {
  return isTopic ? TOPIC_SPACE : groupId || CONFIG_GROUP_ID;
}

/**
 * `write` includes `read`, and the others include `write`. `admin` may also change the permissions below the prefix.
 * `create` applies only to topics, and may also create, alter and trim them through the Kafka port.
 */
export const PERMISSIONS = ["read", "write", "admin", "create"] as const;
/** One of `PERMISSIONS`. */
export type Permission = (typeof PERMISSIONS)[number];

const MAX_NAME = 1000;
/** Names separated by single slashes, without a leading or trailing slash. */
const PREFIX = /^(?:[^/]+(?:\/[^/]+)*)?$/u;

const roleName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/u,
    "must be 1 to 63 letters, digits, dots, dashes or underscores",
  );

const GRANT = z.object({
  right: z.enum(PERMISSIONS),
  /** The permission applies to this key and everything below it. */
  prefix: z.string().regex(PREFIX, "must be names separated by single slashes"),
  /** TOPIC_SPACE for a permission on topics. */
  groupId: z.int().min(0).max(0xffff_ffff).default(CONFIG_GROUP_ID),
});

/** The permission `create` is stored as `write` with a flag. */
const STORED_GRANT = GRANT.extend({ mayCreate: z.boolean().optional() }).transform(
  ({ mayCreate, ...grant }) =>
    mayCreate === true ? { ...grant, right: "create" as const } : grant,
);

/** Converts a grant to the form that `decodeRole` reads. */
export function toStoredGrant(grant: Grant): object {
  return grant.right === "create" ? { ...grant, right: "write", mayCreate: true } : grant;
}

/** Covers every key that starts with the prefix. Only ASCII is spelled alike on the etcd port and the native port. */
const BYTE_GRANT = z.object({
  right: z.enum(["read", "write"]),
  prefix: z.string().regex(/^\p{ASCII}+$/u, "must be one or more ASCII characters"),
  groupId: z
    .int()
    .min(CONFIG_GROUP_ID + 1)
    .max(0xffff_ffff),
});

/** Unknown fields are preserved. */
const ROLE = z.looseObject({
  grants: z.array(STORED_GRANT),
  byteGrants: z.array(BYTE_GRANT).optional(),
});
const USER = z.looseObject({ roles: z.array(roleName) });
const SWITCH = z.looseObject({ isOn: z.boolean() });

const QUOTA = z.object({
  prefix: GRANT.shape.prefix,
  groupId: z.int().min(1).max(0xffff_ffff).default(CONFIG_GROUP_ID),
  maxKeys: z.int().min(1).nullable(),
  maxBytes: z.int().min(1).nullable(),
});
const QUOTAS = z.looseObject({ quotas: z.array(QUOTA) });

export type Quota = Readonly<z.output<typeof QUOTA>>;
export type Grant = Readonly<z.output<typeof GRANT> & { isBytePrefix?: true }>;
export type RoleEntry = Readonly<z.output<typeof ROLE>>;
export type UserEntry = Readonly<z.output<typeof USER>>;

/** Decoders for the stored values. They return null for an invalid value. */
export const decodeRole = decoder(ROLE);
export const decodeUser = decoder(USER);
export const decodeSwitch = decoder(SWITCH);
export const decodeQuotas = decoder(QUOTAS);

function decoder<T>(schema: z.ZodType<T>): (bytes: Buffer) => T | null {
  return (bytes) => schema.safeParse(tryParseJson(bytes)).data ?? null;
}

export function grantsOfRole(role: RoleEntry | null): Grant[] {
  const { grants = [], byteGrants = [] } = role ?? {};
  return [...grants, ...byteGrants.map((grant): Grant => ({ ...grant, isBytePrefix: true }))];
}

export function roleKey(name: string): string {
  return `${ROLES}/${name}`;
}

/** Escapes slashes, which user names may contain. */
export function userKey(identity: string): string {
  return `${USERS}/${identity.replaceAll(/[%/]/gu, encodeURIComponent)}`;
}

export function nameIn(key: string): string {
  const written = key.slice(key.lastIndexOf("/") + 1);
  return written.replaceAll(/%(?:2F|25)/gu, decodeURIComponent);
}

/** Validates the parts of a change. An empty result means that the change can be stored. */
export function problemsOfGrant(role: string, grant: unknown, isBytePrefix: boolean): string[] {
  const schema = isBytePrefix ? BYTE_GRANT : GRANT;
  return [...problemsOf("role", roleName, role), ...problemsOf("grant", schema, grant)];
}

export function problemsOfQuota(quota: unknown): string[] {
  return problemsOf("quota", QUOTA, quota);
}

export function problemsOfRoles(roles: readonly string[]): string[] {
  return roles.flatMap((role) => problemsOf("role", roleName, role));
}

function problemsOf(name: string, schema: z.ZodType, value: unknown): string[] {
  const issues = schema.safeParse(value).error?.issues ?? [];
  return issues.map(({ path, message }) => `${[name, ...path].join(".")}: ${message}`);
}

const IDENTITY = /^[a-z]+:.*$/su;

/** Normalizes `kind:name` to the identity that a client authenticates as. Returns null if the text is invalid. */
export function identityOf(text: string): string | null {
  const isOne = IDENTITY.test(text) && text.length <= MAX_NAME && text.isWellFormed();
  return isOne ? ([...identitySet([text])].at(-1) ?? null) : null;
}
