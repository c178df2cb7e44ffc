import { expect, test } from "vitest";
import { defineService } from "../src/index.ts";
import { Cluster } from "./cluster.kit.ts";

test("each typed array of a restored state owns its buffer", async () => {
  const Arrays = defineService({
    name: "arrays",
    state: () => [new Uint8Array(3), new Float64Array(1), Buffer.alloc(2), new Int8Array(1)],
    methods: ({ write, read }) => ({
      fill: write((views) =>
        views.forEach(({ buffer }, at) => new Uint8Array(buffer).fill(at + 1)),
      ),
      dump: read((views) =>
        views.map((view) => `${view.constructor.name} ${new Uint8Array(view.buffer).join("")}`),
      ),
    }),
  });
  const cluster = await Cluster.start(Arrays, 1);
  const client = await cluster.connect(Arrays);
  await client.fill();
  await cluster.deploy(Arrays);
  expect(await client.dump()).toEqual([
    "Uint8Array 111",
    "Float64Array 22222222",
    "Buffer 33",
    "Int8Array 4",
  ]);
});
