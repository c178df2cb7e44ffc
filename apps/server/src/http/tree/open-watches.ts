import type { FreshAcl, Caller } from "@dt/cluster/internal";
import { KvError } from "@dt/kv";
import { describeDenial } from "@dt/kv/internal";
import type { StoreWatch } from "../../stores/store.ts";
import { HttpError } from "../http-error.ts";

/** An open watch, whose caller may lose the permission for it. */
export interface ServedWatch {
  readonly acl: FreshAcl;
  readonly caller: Caller;
  readonly key: string;
  readonly isPrefix: boolean;
  readonly watch: StoreWatch;
  /** Why the server closed the watch. */
  refusal: Error | null;
}

/** The watches that are open over HTTP. */
export class OpenWatches {
  readonly #max: number;
  readonly #watches = new Set<ServedWatch>();
  #count = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Reserves a slot until the client disconnects. Throws DT_HTTP_BUSY. */
  take(gone: AbortSignal): void {
    gone.throwIfAborted();
    if (this.#count >= this.#max) {
      throw new HttpError("DT_HTTP_BUSY", "too many watches", { "Retry-After": "1" });
    }
    this.#count++;
    gone.addEventListener("abort", () => this.#count--, { once: true });
  }

  add(served: ServedWatch, gone: AbortSignal): void {
    this.#watches.add(served);
    gone.addEventListener("abort", () => this.#watches.delete(served), { once: true });
  }

  /** Closes the watches whose callers have lost the read permission. */
  review(): void {
    for (const served of this.#watches) {
      const { acl, caller, key, isPrefix, watch } = served;
      if (!acl.allows(caller, "read", key, isPrefix)) {
        this.#watches.delete(served);
        const reason = describeDenial(caller.identity, "read", key, isPrefix);
        served.refusal = new KvError({ code: "DT_KV_DENIED", reason, key });
        watch.close();
      }
    }
  }
}
