/** Counts the progress of one step. */
export interface Progress {
  advance(count: number): void;
  stop(): void;
}

/** Called when a step starts, such as `group 7`. `total` counts bytes or log entries. */
export type StartProgress = (step: string, total: number) => Progress;

export const NO_PROGRESS: StartProgress = () => ({ advance() {}, stop() {} });

/** Passes the content through and reports its progress. */
export async function* watched(
  content: AsyncIterable<Buffer>,
  progress: Progress,
): AsyncGenerator<Buffer, void> {
  for await (const chunk of content) {
    progress.advance(chunk.length);
    yield chunk;
  }
}
