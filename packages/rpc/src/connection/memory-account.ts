// Hot path: per chunk and per write. Bench: bench/echo.bench.ts. No allocation below the budget.
import { SMALL_BYTES, memoryBudget, type MemoryHolder, type MemoryUse } from "../memory-budget.ts";
import { TransferProgress } from "../transfer-progress.ts";
import type { Permits } from "./permits.ts";
import type { Pipeline } from "./pipeline.ts";
import type { Receiver } from "./receiver.ts";
import type { SendBuffer, SendLimit } from "../socket/send-buffer.ts";

/** The estimated memory of a request besides its frame: its objects, and a small response. */
const REQUEST_BYTES = 1024;
/** The decoder allocates up to this much for a partial frame before more of it arrives. */
const UNRESERVED_FRAME_BYTES = 64 * 1024;
/** Requests hold memory after their connection has closed. They count this long at most, in case they never end. */
const LINGER_MS = 10_000;

export interface AccountEvents {
  /** The budget has room after `admit` returned false. */
  onRoom(): void;
  /** The peer is too slow for the memory that it holds. */
  onStalled(): void;
}

/** The memory that one connection holds in the budget: received bytes, requests in flight and unsent bytes. */
export class MemoryAccount implements MemoryHolder, SendLimit {
  /** Received bytes that the decoder has not seen yet. */
  deferredBytes = 0;
  readonly #inFlight: Permits;
  readonly #out: SendBuffer;
  readonly #receiver: Receiver;
  readonly #events: AccountEvents;
  #chargedBytes = 0;
  /**
   * Bytes that arrived before they were admitted. Only a later admission frees them, so they count as "requests", where
   * they cannot use up the share that guarantees RPC connections progress.
   */
  #unadmittedBytes = 0;
  #isFrameReserved = false;
  /** The size of a response that did not fit. The next chunk waits for that much room, which paces retries. */
  #wantedBytes = 0;
  #lingering: NodeJS.Timeout | null = null;
  #cancelWait: (() => void) | null = null;
  /** The size to wait for once the connection holds little again. Null if the wait does not depend on what it holds. */
  #smallWaitBytes: number | null = null;
  /** The wait has ended, so the next chunk is admitted. */
  #hasWaited = false;
  #isClosed = false;
  readonly #received = new TransferProgress();
  readonly #sent = new TransferProgress();
  /** The state of the send buffer at the last check. */
  #seenWrites = 0;
  #seenUnwrittenBytes = 0;

  constructor({ inFlight, out, receiver }: Pipeline, events: AccountEvents) {
    this.#receiver = receiver;
    this.#inFlight = inFlight;
    this.#out = out;
    this.#events = events;
    memoryBudget.addHolder(this);
  }

  get heldBytes(): number {
    return this.#chargedBytes + this.#unadmittedBytes;
  }

  get isWaiting(): boolean {
    return this.#cancelWait !== null;
  }

  /**
   * Whether the next chunk may be processed. If not, `onRoom` follows. A large frame is reserved whole, so that
   * partly received frames cannot wait for each other.
   */
  admit(): boolean {
    if (this.#hasWaited || this.#isFrameReserved) {
      this.#hasWaited = false;
      return true;
    }
    if (this.isWaiting) {
      return false;
    }
    const frameBytes = this.#frameBytes() > UNRESERVED_FRAME_BYTES ? this.#frameBytes() : 0;
    const neededBytes = Math.max(frameBytes, this.#wantedBytes);
    const bytes = this.#asReservation(neededBytes);
    this.#wantedBytes = 0;
    if (memoryBudget.tryReserve("rpc", bytes)) {
      this.#onReserved(bytes);
      return true;
    }
    this.#smallWaitBytes = neededBytes < bytes ? neededBytes : null;
    this.#wait(bytes);
    return false;
  }

  /** Records a processed chunk. */
  onChunk(byteCount: number): void {
    const { hasEndedFrame } = this.#receiver;
    this.#received.add(hasEndedFrame ? Infinity : byteCount);
    this.#isFrameReserved &&= !hasEndedFrame;
    this.update();
  }

  hasRoomFor(bytes: number): boolean {
    this.#charge(this.#currentBytes());
    return memoryBudget.hasRoom("rpc", this.#asReservation(bytes));
  }

  mayKeep(frameBytes: number): boolean {
    this.#charge(this.#currentBytes() - frameBytes);
    const hasRoom = memoryBudget.hasRoom("rpc", this.#asReservation(frameBytes));
    if (!hasRoom) {
      this.#wantedBytes = Math.max(this.#wantedBytes, frameBytes);
    }
    return hasRoom;
  }

  /** Updates the budget to what the connection holds now. */
  update(): void {
    if (this.#lingering !== null && this.#inFlight.requests === 0) {
      clearTimeout(this.#lingering);
      this.#lingering = null;
    }
    this.#charge(this.#currentBytes());
    this.#chargeUnadmitted();
    if (
      this.#cancelWait !== null &&
      this.#smallWaitBytes !== null &&
      this.#chargedBytes <= SMALL_BYTES
    ) {
      // Behind the large reservations, the client would build a backlog that makes it wait there again.
      this.#cancelWait();
      this.#wait(this.#smallWaitBytes);
      this.#smallWaitBytes = null;
    }
  }

  onPressure(): void {
    this.update();
    const { bufferedBytes, writesDone, unwrittenBytes } = this.#out;
    const sentBytes = Math.max(0, this.#seenUnwrittenBytes - unwrittenBytes);
    this.#sent.add(writesDone === this.#seenWrites ? sentBytes : Infinity);
    this.#seenWrites = writesDone;
    this.#seenUnwrittenBytes = unwrittenBytes;
    // A connection that this side has stopped reading is not slow.
    const unreceivedBytes = this.deferredBytes === 0 ? this.#frameBytes() : 0;
    if (this.#received.isStalled(unreceivedBytes) || this.#sent.isStalled(bufferedBytes)) {
      this.#events.onStalled();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelWait?.();
    this.#cancelWait = null;
    memoryBudget.removeHolder(this);
    this.#lingering = setTimeout(() => {
      this.#lingering = null;
      this.update();
    }, LINGER_MS).unref();
    this.update();
  }

  /** A connection that holds much competes as a large reservation, which leaves the rest of the budget to others. */
  #asReservation(bytes: number): number {
    return this.#chargedBytes > SMALL_BYTES ? Math.max(bytes, SMALL_BYTES + 1) : bytes;
  }

  #wait(bytes: number): void {
    this.#cancelWait = memoryBudget.wait("rpc", bytes, () => {
      this.#cancelWait = null;
      this.#hasWaited = true;
      this.#onReserved(bytes);
      this.#events.onRoom();
    });
  }

  #onReserved(bytes: number): void {
    this.#chargedBytes += bytes;
    this.#isFrameReserved = this.#frameBytes() > UNRESERVED_FRAME_BYTES;
  }

  /** Not a getter, because V8 calls into its runtime for a private getter. */
  #frameBytes(): number {
    return this.#receiver.pendingFrameBytes;
  }

  #currentBytes(): number {
    const requestBytes = this.#inFlight.bytes + this.#inFlight.requests * REQUEST_BYTES;
    if (this.#isClosed) {
      return this.#lingering === null ? 0 : requestBytes;
    }
    return (
      (this.#isFrameReserved ? this.#frameBytes() : 0) + requestBytes + this.#out.bufferedBytes
    );
  }

  #charge(bytes: number): void {
    adjust("rpc", bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
  }

  #chargeUnadmitted(): void {
    const partBytes = this.#isFrameReserved
      ? 0
      : Math.min(this.#frameBytes(), UNRESERVED_FRAME_BYTES);
    const bytes = this.#isClosed ? 0 : this.deferredBytes + partBytes;
    adjust("requests", bytes - this.#unadmittedBytes);
    this.#unadmittedBytes = bytes;
  }
}

function adjust(use: MemoryUse, moreBytes: number): void {
  if (moreBytes > 0) {
    memoryBudget.charge(use, moreBytes);
  } else if (moreBytes < 0) {
    memoryBudget.release(use, -moreBytes);
  }
}
