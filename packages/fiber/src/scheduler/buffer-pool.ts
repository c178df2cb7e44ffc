/**
 * Provides scratch buffers to the fibers of one dispatcher. The caller owns a buffer from `acquire` until `release`,
 * and must release it only once. Releasing invalidates all views of it. `SlabPool` in `dt/codec` implements this.
 */
export interface BufferPool {
  /** Returns a buffer of the pool's size, with unspecified contents. */
  acquire(): Buffer;
  /** Returns a buffer to the pool. Pass the buffer that `acquire` returned, not a view of it. */
  release(buffer: Buffer): void;
}

/** Allocates a new buffer every time. */
export class UnpooledBuffers implements BufferPool {
  readonly #bufferBytes: number;

  constructor(bufferBytes: number) {
    this.#bufferBytes = bufferBytes;
  }

  acquire(): Buffer {
    return Buffer.allocUnsafeSlow(this.#bufferBytes);
  }

  release(_buffer: Buffer): void {
    // The garbage collector frees the buffer.
  }
}
