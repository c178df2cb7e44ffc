import type { ReleaseState } from "@dt/kv";
import { nameOf } from "./namespace-views.ts";

const MAX_BYTES = 32 << 20;
/** The estimated heap of a state, and of each of its keys, apart from their text. */
const STATE_BYTES = 4096;
const KEY_BYTES = 200;

/**
 * Caches the states that pages show, because an action is conditional on the state of its page. A state that is not
 * cached is read again, which succeeds if it is still current.
 */
export class ShownStates {
  /** The least recently shown state is first. */
  readonly #entries = new Map<string, { readonly state: ReleaseState; readonly bytes: number }>();
  #bytes = 0;

  /** `name` is the result of `nameOf`. */
  get(namespace: string, name: string): ReleaseState | undefined {
    return this.#entries.get(`${namespace} ${name}`)?.state;
  }

  add(namespace: string, state: ReleaseState): void {
    const key = `${namespace} ${nameOf(state)}`;
    const bytes = key.length + sizeOf(state);
    if (bytes > MAX_BYTES) {
      return;
    }
    this.#delete(key);
    this.#entries.set(key, { state, bytes });
    this.#bytes += bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= MAX_BYTES) {
        break;
      }
      this.#delete(oldest);
    }
  }

  #delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }
}

/** `values` shares its keys and values with the base and the draft. */
function sizeOf({ base, draft, current, policy, relatedSecrets }: ReleaseState): number {
  // Parsed JSON takes several times the size of its text.
  let bytes =
    STATE_BYTES + 4 * JSON.stringify([current, policy, relatedSecrets, base?.comment]).length;
  for (const [key, value] of base?.values ?? []) {
    bytes += KEY_BYTES + key.length + (value?.length ?? 0);
  }
  for (const { key, value, author } of draft) {
    bytes += 2 * KEY_BYTES + key.length + author.length + (value?.length ?? 0);
  }
  return bytes;
}
