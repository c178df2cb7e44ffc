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
 * An interceptor that records while it is told to: a server has it from the beginning, and makes recordings while it runs. Each
 * has the requests that come between `start` and `stop`.
 */
export class RecordingSwitch implements RequestInterceptor {
  #recorder: TrafficRecorder | null = null;
  #startedMs = 0;

  /** How the recording goes that is being made; null while there is none. */
  get stats(): RecordingStats | null {
    return this.#recorder?.stats ?? null;
  }

  /** Throws DT_RPC_RECORDING while another recording is being made, and as a `TrafficRecorder` does. */
  start(sink: RecordingSink, options: TrafficRecorderOptions = {}): void {
    if (this.#recorder !== null) {
      throw new RpcError({ code: "DT_RPC_RECORDING", problem: "it records already" });
    }
    this.#recorder = new TrafficRecorder(sink, options);
    this.#startedMs = performance.now();
  }

  /** Ends the recording, as `close` of a `TrafficRecorder`; null when there was none. */
  async stop(): Promise<RecordingStats | null> {
    const recorder = this.#recorder;
    this.#recorder = null;
    return recorder === null ? null : recorder.close();
  }

  onRequest(context: RequestContext): void {
    this.#recorder?.onRequest(context);
  }

  onReply(context: RequestContext): void {
    // Others answer a request that came before the recording.
    if (context.startedMs >= this.#startedMs) {
      this.#recorder?.onReply(context);
    }
  }
}
