// Hot path while the ACL is enabled: `find`, per key of a request.
import { TOPIC_SPACE, type Grant, type Permission } from "./acl-entry.ts";

/** A grant and the role that it belongs to. */
export interface RoleGrant extends Grant {
  readonly role: string;
}

/** A permission includes those of lower levels. */
const LEVELS: Readonly<Record<Permission, number>> = { read: 0, write: 1, admin: 2, create: 2 };

/** The permissions of one user. */
export class Principal {
  readonly grants: readonly RoleGrant[];
  /** The highest permission on each prefix, by group. */
  readonly #groups = new Map<number, Map<string, RoleGrant>>();
  /** Kept apart, because neither `create` nor `admin` includes the other. */
  readonly #creating: readonly RoleGrant[];
  readonly #bytePrefixes: readonly RoleGrant[];

  constructor(grants: readonly RoleGrant[]) {
    this.grants = grants;
    this.#creating = grants.filter(({ right }) => right === "create");
    this.#bytePrefixes = grants.filter(({ isBytePrefix }) => isBytePrefix);
    const others = grants.filter(({ right, isBytePrefix }) => right !== "create" && !isBytePrefix);
    for (const grant of others.toSorted((a, b) => LEVELS[a.right] - LEVELS[b.right])) {
      const prefixes = this.#groups.get(grant.groupId) ?? new Map<string, RoleGrant>();
      this.#groups.set(grant.groupId, prefixes.set(grant.prefix, grant));
    }
  }

  /**
   * Returns the grant that gives a permission on `key` and everything below it, or null. With
   * `isPrefix`, the grant must cover every key that starts with `key`.
   */
  find(right: Permission, groupId: number, key: string, isPrefix: boolean): RoleGrant | null {
    for (const grant of this.#bytePrefixes) {
      const isEnough = grant.groupId === groupId && LEVELS[grant.right] >= LEVELS[right];
      if (isEnough && key.startsWith(grant.prefix)) {
        return grant;
      }
    }
    // Keys of a flat store may start with a slash. The other prefixes never do.
    const path = key.startsWith("/") ? key.slice(1) : key;
    const grant = right === "create" ? null : this.#findByLevel(right, groupId, path, isPrefix);
    return grant === null && groupId === TOPIC_SPACE && right !== "admin"
      ? this.#findCreating(path, isPrefix)
      : grant;
  }

  #findByLevel(
    right: Permission,
    groupId: number,
    key: string,
    isPrefix: boolean,
  ): RoleGrant | null {
    const prefixes = this.#groups.get(groupId);
    if (prefixes === undefined) {
      return null;
    }
    // Topic names are separated by dots.
    const separator = groupId === TOPIC_SPACE ? "." : "/";
    let end = isPrefix ? key.lastIndexOf(separator) : key.length;
    for (; end > 0; end = key.lastIndexOf(separator, end - 1)) {
      const grant = prefixes.get(key.slice(0, end));
      if (grant !== undefined && LEVELS[grant.right] >= LEVELS[right]) {
        return grant;
      }
    }
    const whole = prefixes.get("");
    return whole !== undefined && LEVELS[whole.right] >= LEVELS[right] ? whole : null;
  }

  /** A prefix may also end with a dash, because Kafka Streams names its topics `APPLICATION-NAME`. */
  #findCreating(topic: string, isPrefix: boolean): RoleGrant | null {
    for (const grant of this.#creating) {
      const { prefix } = grant;
      const isWhole = topic.length === prefix.length ? !isPrefix : topic[prefix.length] === ".";
      if (topic.startsWith(prefix) && (isWhole || prefix === "" || prefix.endsWith("-"))) {
        return grant;
      }
    }
    return null;
  }
}
