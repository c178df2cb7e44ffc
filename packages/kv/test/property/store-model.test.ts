import * as fc from "fast-check";
import { expect, it } from "vitest";
import { KvStateMachine } from "../../src/state-machine.ts";
import { keyText, toByteKey } from "../../src/store/byte-key.ts";
import { DirectoryNode } from "../../src/store/node.ts";
import { countNodes, listPage } from "../list-page.ts";
import { entryOf, keyArbitrary, writeArbitrary, type Write } from "./commands.ts";
import { describeNode } from "./history-model.ts";
import { compareInTreeOrder, MapModel, plain } from "./map-model.ts";

const START_MS = 1_800_000_000_000;

function applyAll(writes: readonly Write[]): { stateMachine: KvStateMachine; model: MapModel } {
  const stateMachine = new KvStateMachine();
  const model = new MapModel();
  for (const [i, write] of writes.entries()) {
    const { kind, payload } = entryOf(write);
    const result = stateMachine.apply(kind, payload, 0, payload.length, START_MS + i);
    expect(result).toEqual(model.apply(write, START_MS + i));
  }
  return { stateMachine, model };
}

const writesArbitrary = fc.array(writeArbitrary, { maxLength: 60 });

it("every write has the same result and effect as in the model", async () => {
  await fc.assert(
    fc.property(writesArbitrary, (writes) => {
      const { stateMachine, model } = applyAll(writes);
      const { tree } = stateMachine;
      expect(tree.revision).toBe(model.revision);
      expect(tree.nodeCount).toBe(model.nodes.size);
      for (const [key, expected] of model.nodes) {
        const node = tree.find(toByteKey(key));
        expect(node === null ? null : describeNode(node)).toEqual(expected);
      }
    }),
    { numRuns: 300 },
  );
});

it("every list page and count matches the model", async () => {
  const pageArbitrary = fc.record({
    directory: keyArbitrary.map(plain),
    isRecursive: fc.boolean(),
    limit: fc.integer({ min: 1, max: 5 }),
    startAfter: fc.option(keyArbitrary.map(plain)),
  });
  await fc.assert(
    fc.property(writesArbitrary, pageArbitrary, (writes, request) => {
      const { stateMachine, model } = applyAll(writes);
      const directory = stateMachine.tree.find(toByteKey(request.directory));
      fc.pre(directory instanceof DirectoryNode);
      const { isRecursive, limit } = request;
      const all = model.below(request.directory, isRecursive);
      expect(countNodes(stateMachine.tree, directory, isRecursive)).toBe(all.length);

      const prefix = request.directory === "" ? "" : `${request.directory}/`;
      const after = request.startAfter === null ? null : prefix + request.startAfter;
      const isAfter = after !== null && after !== prefix && after !== request.directory;
      const expected = isAfter ? all.filter((key) => compareInTreeOrder(key, after) > 0) : all;
      const page = listPage(stateMachine.tree, directory, {
        isRecursive,
        limit,
        startAfter: isAfter ? toByteKey(after) : null,
        maxBytes: Number.MAX_SAFE_INTEGER,
        isKeysOnly: false,
      });
      expect(page.nodes.map((node) => keyText(node.key))).toEqual(expected.slice(0, limit));
      expect(page.hasMore).toBe(expected.length > limit);
    }),
    { numRuns: 300 },
  );
});
