import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { KvStateMachine } from "@dt/kv";
import { runServer } from "../../src/index.ts";

/**
 * If this file is next to a node's configuration, the node flips one bit of FLIPPED_KEY's value in
 * memory when the key is written.
 */
export const FLIPPED_FILE = "flipped";
export const FLIPPED_KEY = "flip/me";

const isFlipped = existsSync(join(dirname(process.argv.at(-1) ?? ""), FLIPPED_FILE));
// oxlint-disable-next-line typescript/unbound-method -- it is called with its `this`
const { applyBatch } = KvStateMachine.prototype;
let isDone = !isFlipped;

KvStateMachine.prototype.applyBatch = function apply(entries, results) {
  applyBatch.call(this, entries, results);
  const node = isDone ? null : this.tree.find(FLIPPED_KEY as never);
  if (node !== null) {
    isDone = true;
    const last = node.recordEnd - 1;
    node.recordBuf.writeUInt8(node.recordBuf.readUInt8(last) ^ 1, last);
  }
};

process.exitCode = await runServer(process.argv.slice(2));
