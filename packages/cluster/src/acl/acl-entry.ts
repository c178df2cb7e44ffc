import * as z from "zod";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { identitySet } from "./identity-set.ts";

/** The parent key of the ACL in the cluster metadata. */
export const ACL_ROOT = "rights";
export const ROLES = "rights/roles";
export const USERS = "rights/users";
export const SWITCH_KEY = "rights/switch";
export const QUOTAS_KEY = "rights/quotas";

/** Used instead of a group id for permissions on topics, which share one namespace. */
export const TOPIC_SPACE = 0;

/** Which keys are meant, by what a request says. */
export function spaceOf({
  groupId,
  isTopic,
}: {
  readonly groupId: number;
  readonly isTopic: boolean;
}): number {
  return isTopic ? TOPIC_SPACE : groupId === 0 ? CONFIG_GROUP_ID : groupId;
}

/** Each includes the earlier ones. `admin` may also change the permissions below the prefix. */
export const PERMISSIONS = ["read", "write", "admin"] as const;
export type Permission = (typeof PERMISSIONS)[number];

const MAX_NAME = 1000;
/** One slash between names, none around them. */
const PREFIX = /^(?:[^/]+(?:\/[^/]+)*)?$/u;

const roleName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/u,
    "not 1 to 63 letters, digits, dots, dashes, underscores",
  );

const GRANT = z.object({
  right: z.enum(PERMISSIONS),
  /** The permission applies to this key and everything below it. */
  prefix: z.string().regex(PREFIX, "not names separated by single slashes"),
  /** TOPIC_SPACE for those. */
  groupId: z.int().min(0).max(0xffff_ffff).default(CONFIG_GROUP_ID),
});

/** Fields that this version does not know are kept. */
const ROLE = z.looseObject({ grants: z.array(GRANT) });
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
export type Grant = Readonly<z.output<typeof GRANT>>;
export type RoleEntry = Readonly<z.output<typeof ROLE>>;
export type UserEntry = Readonly<z.output<typeof USER>>;

/** Decoders for the stored values. They return null for an invalid one. */
export const decodeRole = decoder(ROLE);
export const decodeUser = decoder(USER);
export const decodeSwitch = decoder(SWITCH);
export const decodeQuotas = decoder(QUOTAS);

function decoder<T>(schema: z.ZodType<T>): (bytes: Buffer) => T | null {
  return (bytes) => {
    try {
      return schema.parse(JSON.parse(bytes.toString()));
    } catch {
      return null;
    }
  };
}

export function roleKey(name: string): string {
  return `${ROLES}/${name}`;
}

/** The names of users may have slashes. */
export function userKey(identity: string): string {
  return `${USERS}/${identity.replaceAll(/[%/]/gu, encodeURIComponent)}`;
}

export function nameIn(key: string): string {
  const written = key.slice(key.lastIndexOf("/") + 1);
  return written.replaceAll(/%(?:2F|25)/gu, decodeURIComponent);
}

/** What is wrong with the parts of a change; nothing when it can be stored. */
export function problemsOfGrant(role: string, grant: unknown): string[] {
  return [...problemsOf("role", roleName, role), ...problemsOf("grant", GRANT, grant)];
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

/** An identity as clients prove it, from how people write it; null for what is none. */
export function identityOf(text: string): string | null {
  const isOne = IDENTITY.test(text) && text.length <= MAX_NAME && text.isWellFormed();
  return isOne ? ([...identitySet([text])].at(-1) ?? null) : null;
}
