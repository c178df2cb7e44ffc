// Hot path: `serveRead`, per list and batch get. Bench: bench/handlers.bench.ts. No promises.
import { failRequest, RaftError } from "@dt/raft";
import { Status, type IncomingRequest } from "@dt/rpc";
import { memoryBudget, Lane, scheduler } from "@dt/rpc/internal";
import { encodeRevision } from "../command/write/put.ts";
import { Rejection, rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import type { TreeReader } from "../store/tree-reader.ts";
import type { Tree } from "../store/tree.ts";
import { Slice, SLICE_WORK, type Job, type Meter } from "../store/work.ts";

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

const slice = new Slice(0);
/** Reads that arrived after the turn was used up. */
const shortReads = new Lane("small");
/** Reads that need more than one slice. */
const longReads = new Lane("long");
/** Long reads that have not started. */
const waiting = new Set<Read>();
let runningCount = 0;

/**
 * Serves a read whose consistency condition is met. A short read runs immediately if this turn has time left. A long
 * read runs in slices on a view of one revision.
 */
export function serveRead(read: Read): void {
  if (shortReads.size === 0 && scheduler.hasTime()) {
    attempt(read);
  } else {
    shortReads.defer(() => void (dropIfLate(read) || attempt(read)));
  }
}

/** Tries to finish the read in one slice, which needs no pinned view. */
function attempt(read: Read): void {
  const view = viewOf(read);
  if (view !== null && !runSlice(read, read.run(view, slice))) {
    waiting.add(read);
    longReads.defer(startNext);
  }
}

function startNext(): void {
  const [read] = runningCount < MAX_LONG_READS ? waiting : [];
  if (read === undefined) {
    return;
  }
  waiting.delete(read);
  longReads.defer(startNext);
  const revision = viewOf(read)?.revision;
  if (revision !== undefined) {
    const view = read.tree.pin(false, revision);
    runningCount++;
    memoryBudget.charge("responses", LONG_READ_BYTES);
    advance(read, view, read.run(view, slice));
  }
}

function advance(read: Read, view: PinnedTree, job: Job<void>): void {
  if (view.isReplaced) {
    failRequest(read.request, new RaftError({ code: "DT_RAFT_NOT_READY" }));
  } else if (!dropIfLate(read) && !runSlice(read, job)) {
    longReads.defer(() => advance(read, view, job));
    return;
  }
  view.close();
  runningCount--;
  memoryBudget.release("responses", LONG_READ_BYTES);
  longReads.defer(startNext);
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
