// Hot path: per request and reply. No closures, no promises.
import { RpcError } from "../errors.ts";
import type { RequestInterceptor } from "../interceptor/interceptor.ts";
import type { RequestContext } from "../api.ts";
import {
  TrafficRecorder,
  type RecordingSink,
  type RecordingStats,
  type TrafficRecorderOptions,
} from "./traffic-recorder.ts";

/**
 * An interceptor for recording on demand. Install it when the server is created. Each recording
 * contains the requests that arrive between `start` and `stop`.
 */
export class RecordingSwitch implements RequestInterceptor {
  #recorder: TrafficRecorder | null = null;
  #startedMs = 0;

  /** The statistics of the current recording, or null if there is none. */
  get stats(): RecordingStats | null {
    return this.#recorder?.stats ?? null;
  }

  /**
   * Starts a recording. Throws DT_RPC_RECORDING if one is in progress, and the errors of the
   * `TrafficRecorder` constructor.
   */
  start(sink: RecordingSink, options: TrafficRecorderOptions = {}): void {
    if (this.#recorder !== null) {
      throw new RpcError({
        code: "DT_RPC_RECORDING",
        problem: "a recording is already in progress",
      });
    }
    this.#recorder = new TrafficRecorder(sink, options);
    this.#startedMs = performance.now();
  }

  /** Stops the recording, like `TrafficRecorder.close`. Resolves with null if there was none. */
  async stop(): Promise<RecordingStats | null> {
    const recorder = this.#recorder;
    this.#recorder = null;
    return recorder === null ? null : recorder.close();
  }

  onRequest(context: RequestContext): void {
    this.#recorder?.onRequest(context);
  }

  onReply(context: RequestContext): void {
    // Skip responses to requests that arrived before the recording started.
    if (context.startedMs >= this.#startedMs) {
      this.#recorder?.onReply(context);
    }
  }
}
