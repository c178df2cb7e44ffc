import { malformed } from "../../client/client-check.ts";
import { checkedKey } from "./draft.ts";

/** The root directory of all release data. */
export const RELEASES_ROOT = "config";

const OWN_NAMES = /\/(?:current|draft|history|instances|releases)(?:\/|$)/u;
const POLICY_KEY = new RegExp(`^${RELEASES_ROOT}/(.+)/releases/policy$`, "su");

/** The keys of a namespace. Permissions on these keys decide who may edit and who may publish. */
export class ReleaseKeys {
  readonly namespace: string;
  /** The directory of the namespace. It also contains nested namespaces. */
  readonly root: string;

  /** Throws if the namespace is not a valid key. */
  constructor(namespace: string) {
    this.namespace = checkedKey(namespace);
    if (OWN_NAMES.test(this.namespace)) {
      throw malformed("the name is reserved for the data of a parent namespace", namespace);
    }
    this.root = `${RELEASES_ROOT}/${this.namespace}`;
  }

  /** Unpublished edits. */
  get draft(): string {
    return `${this.root}/draft`;
  }

  /** The latest change, which assigns releases to instances. */
  get current(): string {
    return `${this.root}/current`;
  }

  get history(): string {
    return `${this.root}/history`;
  }

  get instances(): string {
    return `${this.root}/instances`;
  }

  get releases(): string {
    return `${this.root}/releases`;
  }

  /** The schema and the secret keys. Any name directly below the root could belong to a nested namespace. */
  get policy(): string {
    return policyOf(this.namespace);
  }

  /** The keys that hold all data of this namespace, and none of a nested one. */
  get own(): string[] {
    return [this.current, this.draft, this.history, this.instances, this.releases];
  }

  change(number: number): string {
    return `${this.history}/${inOrder(number)}`;
  }

  release(number: number): string {
    return `${this.releases}/${inOrder(number)}`;
  }
}

/** Like `ReleaseKeys.policy`, for a name that may be invalid. */
export function policyOf(namespace: string): string {
  return `${RELEASES_ROOT}/${namespace}/releases/policy`;
}

/** Returns null if the key is not the policy of a namespace. */
export function namespaceOfPolicy(key: string): string | null {
  return POLICY_KEY.exec(key)?.[1] ?? null;
}

/** Pads the number, because keys sort as strings. */
function inOrder(number: number): string {
  return String(number).padStart(10, "0");
}
