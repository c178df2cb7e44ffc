import type { RpcError } from "@dt/rpc";
import { RaftError } from "../../errors.ts";
import type { CallRouter } from "../call/call-router.ts";
import type { GroupRoute, NodeSeeker } from "../call/client-call.ts";
import { GroupStream, type StreamHost } from "./group-stream.ts";
import type { Link } from "../discovery/link.ts";
import type { StreamAttempt } from "./stream-attempt.ts";
import { streamMethod, type GivenMethod } from "./stream-method.ts";
import type { StreamOptions } from "./stream-options.ts";

/** The interval at which streams follow changes of the local replica. */
const RELOCATE_MS = 500;

/** A client's open streams. */
export class GroupStreams implements StreamHost {
  readonly #router: CallRouter;
  readonly #open = new Set<GroupStream>();
  readonly #timer: NodeJS.Timeout | undefined;

  constructor(router: CallRouter, hasZone: boolean) {
    this.#router = router;
    if (hasZone) {
      this.#timer = setInterval(
        () => this.#open.forEach((stream) => stream.relocate()),
        RELOCATE_MS,
      ).unref();
    }
  }

  /** Throws DT_RAFT_OPTIONS for an invalid method or timeout. */
  open(
    given: GivenMethod,
    groupId: number,
    request: (last: unknown) => unknown,
    options: StreamOptions,
    defaultMs: number,
  ): GroupStream {
    const { timeoutMs = defaultMs, reopenMs = Infinity } = options;
    const method = streamMethod(given);
    if (Number.isNaN(timeoutMs) || Number.isNaN(reopenMs)) {
      const name = Number.isNaN(timeoutMs) ? "timeoutMs" : "reopenMs";
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [`${name}: not a number`] });
    }
    const route = this.#router.routeOf(groupId);
    const stream = new GroupStream(this, route, method, request, options, timeoutMs);
    this.#open.add(stream);
    stream.start();
    return stream;
  }

  seek(seeker: NodeSeeker): void {
    this.#router.seek(seeker);
  }

  localReplica(groupId: number): Link | null {
    return this.#router.localReplica(groupId);
  }

  stopSeeking(seeker: NodeSeeker): void {
    this.#router.stopSeeking(seeker);
  }

  onStreamBroken(route: GroupRoute, link: Link, error: RpcError): boolean {
    return this.#router.onStreamBroken(route, link, error);
  }

  onOpened(attempt: StreamAttempt): void {
    this.#router.silences.addStream(attempt);
  }

  onClosed(attempt: StreamAttempt): void {
    this.#router.silences.removeStream(attempt);
  }

  onOver(stream: GroupStream): void {
    this.#open.delete(stream);
  }

  close(): void {
    clearInterval(this.#timer);
    for (const stream of this.#open) {
      stream.close();
    }
  }
}
