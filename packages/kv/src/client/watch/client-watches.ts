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
  /** Time limit in milliseconds for a watch to start. */
  readonly timeoutMs: number | undefined;
  /** Called with the revision of each received change. */
  readonly onRevision: (revision: number) => void;
}

/** Starts a client's watches. Watches on the leader share one stream, and watches on any replica share another. */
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
      const problems = ["channel: must have a stream() method, like RaftClient from @dt/raft"];
      return Promise.reject(new KvError({ code: "DT_KV_OPTIONS", problems }));
    }
    const { replica = this.#channel.zone !== undefined } = options;
    const stream = replica ? this.#anywhere : this.#atLeader;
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

  requestBookmark(revision: number): void {
    this.#atLeader.requestBookmark(revision);
    this.#anywhere.requestBookmark(revision);
  }

  #stream(anyMember: boolean): WatchStream {
    const { command, groupId } = this.#target;
    const method = { service: WATCH_SERVICE, method: "watch", command } as const;
    // Each watch has its own start timeout.
    const options = { timeoutMs: Infinity, anyMember };
    return new WatchStream((request) => {
      const responses = this.#channel.stream?.(method, groupId, request, options);
      if (responses === undefined) {
        throw new Error("the channel no longer has a stream() method");
      }
      // WATCH_SERVICE decodes responses as buffers.
      return responses as Responses<Buffer>;
    });
  }
}
