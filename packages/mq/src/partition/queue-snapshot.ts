import type { ByteReader, ByteWriter } from "@dt/codec";
import { SeenIds } from "./seen-ids.ts";
import { readChange, readExtension, writeChange, writeExtension } from "./work-change.ts";
import { applyChange, newQueue, type WorkQueue } from "./work-queues.ts";

/**
 * Writes each queue as one change that creates it. No stored queue has version 0, so that version announces the real one
 * and an extension. Below feature level 2 no queue is extended.
 */
export function writeQueues(out: ByteWriter, queues: ReadonlyMap<string, WorkQueue>): void {
  out.varint(queues.size);
  for (const [name, queue] of queues) {
    const { tags, version, nextOffset, open: jobs, ids, isExtended } = queue;
    const change = { queue: name, tags, version, nextOffset, jobs, ids: ids.all };
    if (isExtended) {
      writeChange(out, { ...change, version: 0 });
      out.varint(version);
      const control = queue.control?.toChange();
      writeExtension(out, { ...change, extension: { ...queue, freedIds: [], control } });
    } else {
      writeChange(out, change);
    }
  }
}

export function readQueues(input: ByteReader): Map<string, WorkQueue> {
  const queues = new Map<string, WorkQueue>();
  for (let count = input.varint(); count > 0; count--) {
    const change = readChange(input);
    const queue = newQueue(change.tags, new SeenIds(new Map(change.ids)));
    const isExtended = change.version === 0;
    queue.version = isExtended ? input.varint() : change.version;
    applyChange(queue, isExtended ? readExtension(input, change) : change, 0);
    queues.set(change.queue, queue);
  }
  return queues;
}
