// Hot path: `isOn` and `quotasOf`, per request.
import type { LocalValue } from "@dt/kv/internal";
import { ACL_ROOT } from "../metadata/names.ts";
import {
  decodeQuotas,
  decodeRole,
  decodeSwitch,
  decodeUser,
  grantsOfRole,
  nameIn,
  QUOTAS_KEY,
  ROLES,
  SWITCH_KEY,
  USERS,
  type Quota,
  type RoleEntry,
  type UserEntry,
} from "./acl-entry.ts";
import type { AclSource } from "./acl-source.ts";
import { Principal } from "./principal.ts";

const NOBODY = new Principal([]);
const NO_QUOTAS: readonly Quota[] = [];

interface Seen<T> {
  readonly entry: T;
  readonly revision: number;
}

/** The ACL as this node knows it. Reading it sends no message, and decodes only what has changed. */
export class LocalAcl {
  readonly #source: AclSource;
  #revision = -1;
  readonly #isOnByDefault: () => boolean;
  #storedSwitch: boolean | null = null;
  #roles: ReadonlyMap<string, Seen<RoleEntry>> = new Map();
  #users: ReadonlyMap<string, Seen<UserEntry>> = new Map();
  #quotas: readonly Quota[] = [];
  #quotasByGroup: ReadonlyMap<number, readonly Quota[]> = new Map();
  #quotasRevision = 0;
  #principals = new Map<string, Principal>();

  /** `isOnByDefault` applies while no switch is stored. */
  constructor(source: AclSource, isOnByDefault: () => boolean = () => false) {
    this.#isOnByDefault = isOnByDefault;
    this.#source = source;
  }

  /** The revision of the cluster metadata. */
  get revision(): number {
    this.#follow();
    return this.#revision;
  }

  get isOn(): boolean {
    return this.storedSwitch ?? this.#isOnByDefault();
  }

  /** Null if the switch has never been stored. */
  get storedSwitch(): boolean | null {
    this.#follow();
    return this.#storedSwitch;
  }

  role(name: string): RoleEntry | null {
    this.#follow();
    return this.#roles.get(name)?.entry ?? null;
  }

  user(identity: string): UserEntry | null {
    this.#follow();
    return this.#users.get(identity)?.entry ?? null;
  }

  get roles(): ReadonlyMap<string, Seen<RoleEntry>> {
    this.#follow();
    return this.#roles;
  }

  get users(): ReadonlyMap<string, Seen<UserEntry>> {
    this.#follow();
    return this.#users;
  }

  get quotas(): readonly Quota[] {
    this.#follow();
    return this.#quotas;
  }

  quotasOf(groupId: number): readonly Quota[] {
    this.#follow();
    return this.#quotas.length === 0 ? NO_QUOTAS : (this.#quotasByGroup.get(groupId) ?? NO_QUOTAS);
  }

  /** The permissions that a user has through its roles. */
  principal(identity: string): Principal {
    this.#follow();
    let principal = this.#principals.get(identity);
    const roles = this.#users.get(identity)?.entry.roles;
    if (roles === undefined) {
      return NOBODY;
    }
    if (principal === undefined) {
      principal = new Principal(
        roles.flatMap((role) => grantsOfRole(this.role(role)).map((grant) => ({ ...grant, role }))),
      );
      this.#principals.set(identity, principal);
    }
    return principal;
  }

  #follow(): void {
    const source = this.#source;
    const { revision } = source;
    if (revision === this.#revision) {
      return;
    }
    this.#revision = revision;
    this.#roles = readEntries(source, ROLES, this.#roles, decodeRole);
    this.#users = readEntries(source, USERS, this.#users, decodeUser);
    this.#principals = new Map();
    const others = new Map(Array.from(source.valuesIn(ACL_ROOT), (value) => [value.key, value]));
    const turn = others.get(SWITCH_KEY);
    // An invalid value must not disable the ACL.
    this.#storedSwitch = turn === undefined ? null : decodeSwitch(turn.copyValue())?.isOn !== false;
    this.#readQuotas(others.get(QUOTAS_KEY));
  }

  /** Quota objects are reused until a quota changes, because a new object causes usage to be recounted. */
  #readQuotas(value: LocalValue | undefined): void {
    const { modRevision = 0 } = value ?? {};
    if (modRevision === this.#quotasRevision) {
      return;
    }
    this.#quotasRevision = modRevision;
    this.#quotas = value === undefined ? [] : (decodeQuotas(value.copyValue())?.quotas ?? []);
    this.#quotasByGroup = Map.groupBy(this.#quotas, ({ groupId }) => groupId);
  }
}

/** Decodes only what has changed. An invalid entry grants nothing. */
function readEntries<T>(
  source: AclSource,
  at: string,
  known: ReadonlyMap<string, Seen<T>>,
  decode: (bytes: Buffer) => T | null,
): ReadonlyMap<string, Seen<T>> {
  const entries = new Map<string, Seen<T>>();
  for (const value of source.valuesIn(at)) {
    const name = nameIn(value.key);
    const before = known.get(name);
    const { modRevision: revision } = value;
    if (before?.revision === revision) {
      entries.set(name, before);
    } else {
      const entry = decode(value.copyValue());
      if (entry !== null) {
        entries.set(name, { entry, revision });
      }
    }
  }
  return entries;
}
