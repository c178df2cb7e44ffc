import type { RequestExtension } from "./extension.ts";

/** What the frame of a request or one-way says besides its body. */
export interface RequestHead {
  readonly command: number;
  /** 0 for none. */
  readonly groupId: number;
  /** 0 for a one-way. */
  readonly seq: number;
  /** Of performance.now(); 0 for none. */
  readonly deadlineMs: number;
  readonly frameBytes: number;
  readonly extension: RequestExtension | null;
}
