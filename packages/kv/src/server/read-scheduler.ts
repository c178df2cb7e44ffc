// Hot path: `serveRead`, per list and batch get. Bench: bench/handlers.bench.ts. No promises.
import { failRequest, RaftError } from "@dt/raft";
import { memoryBudget, Status, type IncomingRequest } from "@dt/rpc";
import { encodeRevision } from "../command/write/put.ts";
import { Rejection, rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import type { TreeReader } from "../store/tree-reader.ts";
import type { Tree } from "../store/tree.ts";
import { nextTurn, Slice, type Job, type Meter } from "../store/work.ts";

/** The time that short reads, and then long reads, get in one turn of the event loop. */
const TURN_MS = 10;
/** The work of one slice. A read that needs more is long. */
const SLICE_WORK = 16_384;
/** Further long reads wait, and hold neither memory nor history. */
const MAX_LONG_READS = 4;
/** The charge for the page that a long read builds. */
const LONG_READ_BYTES = 1 << 20;

/** A read that can be started more than once. It must have no effect until it responds, in its last slice. */
export interface Read {
  readonly request: IncomingRequest;
  readonly tree: Tree;
  /** The revision to read, or 0 for the state when the read starts. */
  readonly revision: number;
  run(view: TreeReader, meter: Meter): Job<void>;
}

interface LongRead {
  readonly read: Read;
  readonly view: PinnedTree;
  readonly job: Job<void>;
}

const slice = new Slice(0);
/** Reads that arrived after the turn was used up. */
const deferred = new Set<Read>();
/** Long reads that have not started. */
const waiting = new Set<Read>();
/** Long reads in round-robin order. */
const running: LongRead[] = [];
let spentMs = 0;
let isScheduled = false;

/**
 * Serves a read whose consistency condition is met. A short read runs immediately if this turn has time left. A long
 * read runs in slices on a view of one revision.
 */
export function serveRead(read: Read): void {
  schedule();
  if (spentMs < TURN_MS && deferred.size === 0) {
    attempt(read);
  } else {
    deferred.add(read);
  }
}

function schedule(): void {
  if (!isScheduled) {
    isScheduled = true;
    nextTurn(onTurn);
  }
}

/** Tries to finish the read in one slice, which needs no pinned view. */
function attempt(read: Read): void {
  const startMs = performance.now();
  const view = viewOf(read);
  if (view !== null && !runSlice(read, read.run(view, slice))) {
    waiting.add(read);
  }
  spentMs += performance.now() - startMs;
}

function onTurn(): void {
  isScheduled = false;
  spentMs = 0;
  for (const read of deferred) {
    if (spentMs >= TURN_MS) {
      break;
    }
    deferred.delete(read);
    if (!dropIfLate(read)) {
      attempt(read);
    }
  }
  const untilMs = performance.now() + TURN_MS;
  while (running.length + waiting.size > 0 && performance.now() < untilMs) {
    const [next] = running.length < MAX_LONG_READS ? waiting : [];
    if (next === undefined) {
      advance(running.shift() as LongRead);
    } else {
      waiting.delete(next);
      start(next);
    }
  }
  if (deferred.size + waiting.size + running.length > 0) {
    schedule();
  }
}

function start(read: Read): void {
  const revision = viewOf(read)?.revision;
  if (revision !== undefined) {
    const view = read.tree.pin(false, revision);
    memoryBudget.charge("responses", LONG_READ_BYTES);
    running.push({ read, view, job: read.run(view, slice) });
  }
}

function advance(long: LongRead): void {
  const { read, view, job } = long;
  if (view.isReplaced) {
    failRequest(read.request, new RaftError({ code: "DT_RAFT_NOT_READY" }));
  } else if (!dropIfLate(read) && !runSlice(read, job)) {
    running.push(long);
    return;
  }
  view.close();
  memoryBudget.release("responses", LONG_READ_BYTES);
}

/** Returns true if the read has ended. */
function runSlice({ request }: Read, job: Job<void>): boolean {
  slice.left = SLICE_WORK;
  try {
    return job.next().done === true;
  } catch (error) {
    request.reject(error);
    return true;
  }
}

/** Ends a read whose caller no longer waits. */
function dropIfLate({ request }: Read): boolean {
  const { connection, deadlineMs } = request;
  const isLate = !connection.isOpen || (deadlineMs > 0 && performance.now() > deadlineMs);
  if (isLate) {
    request.fail(Status.timeout, "DT_RPC_TIMEOUT", "the deadline passed before the read finished");
  }
  return isLate;
}

/** Rejects the read and returns null if its revision has been compacted. */
function viewOf({ request, tree, revision }: Read): TreeReader | null {
  const view = tree.at(revision || tree.revision);
  if (view === null) {
    request.failWith(
      Status.invalid,
      rejectionCode(Rejection.compacted),
      rejectionReason(Rejection.compacted),
      encodeRevision,
      tree.history.floor - 1,
    );
  }
  return view;
}
