import type { Responses } from "@dt/rpc";
import { WATCH_SERVICE } from "../../command/watch/watch-service.ts";
import { KvError } from "../../errors.ts";
import type { KvChannel } from "../channel.ts";
import { KvWatch } from "./kv-watch.ts";
import { planWatch, type WatchOptions } from "./watch-options.ts";
import { WatchStream } from "./watch-stream.ts";

const TIMEOUT_MS = 10_000;

export interface WatchTarget {
  readonly command: number;
  readonly groupId: number;
  /** Milliseconds until a watch must have begun. */
  readonly timeoutMs: number | undefined;
  /** Told how far the changes that have come are. */
  readonly onRevision: (revision: number) => void;
}

/** Begins the watches of a client. Those of the leader share one stream, those of any replica another one. */
export class ClientWatches {
  readonly #channel: KvChannel;
  readonly #target: WatchTarget;
  readonly #atLeader: WatchStream;
  readonly #anywhere: WatchStream;

  constructor(channel: KvChannel, target: WatchTarget) {
    this.#channel = channel;
    this.#target = target;
    this.#atLeader = this.#stream(false);
    this.#anywhere = this.#stream(true);
  }

  begin(key: string, options: WatchOptions = {}): Promise<KvWatch> {
    if (this.#channel.stream === undefined) {
      const problems = ["channel: has no stream(), as the RaftClient of @dt/raft does"];
      return Promise.reject(new KvError({ code: "DT_KV_OPTIONS", problems }));
    }
    const stream = options.replica === true ? this.#anywhere : this.#atLeader;
    const { timeoutMs = this.#target.timeoutMs ?? TIMEOUT_MS, signal } = options;
    const { onRevision } = this.#target;
    const plan = planWatch(key, options);
    return new Promise((resolve, reject) => {
      const watch = new KvWatch(stream, plan, { timeoutMs, signal, onRevision }, (error) => {
        if (error === null) {
          resolve(watch);
        } else {
          reject(error);
        }
      });
    });
  }

  #stream(anyMember: boolean): WatchStream {
    const { command, groupId } = this.#target;
    const method = { service: WATCH_SERVICE, method: "watch", command } as const;
    // Each watch has its own time to begin.
    const options = { timeoutMs: Infinity, anyMember };
    return new WatchStream((request) => {
      const responses = this.#channel.stream?.(method, groupId, request, options);
      if (responses === undefined) {
        throw new Error("the channel has lost its stream()");
      }
      // As the service decodes them.
      return responses as Responses<Buffer>;
    });
  }
}
