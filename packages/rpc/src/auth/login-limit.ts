import { isIPv6 } from "node:net";

export interface LoginLimitOptions {
  /** The failures allowed per user and address before logins are delayed. 0 disables the limit. */
  readonly maxLoginFailures: number;
  /** One failure expires after this many milliseconds. */
  readonly loginFailureMs: number;
  /** The most address and user pairs that are tracked. The pair with the oldest last failure is evicted first. */
  readonly maxLoginAddresses: number;
}

/** A leaky bucket of failures. */
interface Bucket {
  failures: number;
  /** When the oldest remaining failure started to expire, in milliseconds. */
  sinceMs: number;
}

/** A bucket holds at most this multiple of `maxLoginFailures`, which bounds the delay. */
const MAX_DEBT = 4;
/** The name comes from the peer and may be long. */
const MAX_USER_CHARACTERS = 128;

/**
 * Slows down password guessing. After too many failures, a user is rejected at that address until
 * enough failures expire. Other users at the address are not affected. The limit spans all
 * connections of a process, and an IPv6 /64 network counts as one address.
 */
export class LoginLimit {
  readonly #options: LoginLimitOptions;
  /** Ordered by the time of the last failure. */
  readonly #buckets = new Map<string, Bucket>();

  constructor(options: LoginLimitOptions) {
    this.#options = options;
  }

  /** The number of tracked pairs. */
  get size(): number {
    return this.#buckets.size;
  }

  /** Milliseconds until the user may try again from this address, or 0. */
  waitMs(address: string, user: string, nowMs: number): number {
    const key = keyOf(address, user);
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      return 0;
    }
    this.#forget(bucket, nowMs);
    if (bucket.failures === 0) {
      this.#buckets.delete(key);
      return 0;
    }
    const { maxLoginFailures, loginFailureMs } = this.#options;
    const excess = bucket.failures - maxLoginFailures + 1;
    return excess <= 0 ? 0 : excess * loginFailureMs - (nowMs - bucket.sinceMs);
  }

  failed(address: string, user: string, nowMs: number): void {
    const { maxLoginFailures, maxLoginAddresses } = this.#options;
    if (maxLoginFailures === 0) {
      return;
    }
    const key = keyOf(address, user);
    const bucket = this.#buckets.get(key) ?? { failures: 0, sinceMs: nowMs };
    this.#forget(bucket, nowMs);
    bucket.failures = Math.min(bucket.failures + 1, MAX_DEBT * maxLoginFailures);
    this.#buckets.delete(key);
    this.#buckets.set(key, bucket);
    if (this.#buckets.size > maxLoginAddresses) {
      const [oldest] = this.#buckets.keys();
      this.#buckets.delete(oldest ?? key);
    }
  }

  #forget(bucket: Bucket, nowMs: number): void {
    const { loginFailureMs } = this.#options;
    const gone = Math.floor((nowMs - bucket.sinceMs) / loginFailureMs);
    if (gone >= bucket.failures) {
      bucket.failures = 0;
      bucket.sinceMs = nowMs;
    } else {
      bucket.failures -= gone;
      bucket.sinceMs += gone * loginFailureMs;
    }
  }
}

function keyOf(address: string, user: string): string {
  return `${networkOf(address)} ${user.slice(0, MAX_USER_CHARACTERS)}`;
}

/** The addresses that one party is likely to control: an IPv4 address, or an IPv6 /64 network. */
function networkOf(address: string): string {
  if (!isIPv6(address)) {
    return address;
  }
  if (address.startsWith("::ffff:")) {
    return address.slice("::ffff:".length);
  }
  const [head = "", tail] = address.split("::");
  const left = head === "" ? [] : head.split(":");
  const right = tail === undefined || tail === "" ? [] : tail.split(":");
  const zeros = Array.from({ length: Math.max(0, 8 - left.length - right.length) }, () => "0");
  return [...left, ...zeros, ...right].slice(0, 4).join(":");
}
