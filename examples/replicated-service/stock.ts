import { defineService, reject } from "dt/service";
import * as z from "zod";

const Change = z.object({ item: z.string(), count: z.int().positive() });

export const Stock = defineService({
  name: "stock",
  state: () => new Map<string, number>(),
  // A write runs on every node in the same order, so it must be deterministic.
  methods: ({ write, read }) => ({
    add: write(Change, (stock, { item, count }) => {
      stock.set(item, (stock.get(item) ?? 0) + count);
    }),
    take: write(Change, (stock, { item, count }) => {
      const left = (stock.get(item) ?? 0) - count;
      if (left < 0) {
        throw reject("SOLD_OUT");
      }
      stock.set(item, left);
    }),
    count: read(z.string(), (stock, item) => stock.get(item) ?? 0),
  }),
});
