import { z } from "zod";

const text = z.string();
const seen = z.string();
const comment = z.string().default("");
/** The instances that a canary rule selects. */
export const CANARY_TARGET = z.strictObject({
  labels: z.record(text, text).optional(),
  addresses: z.array(text).optional(),
  percent: z.number().optional(),
});

/** The console's actions on a namespace. `seen` identifies the state that the user saw. */
export const CONFIG_ACTION = z.discriminatedUnion("action", [
  z.strictObject({
    action: z.literal("edit"),
    edits: z.array(
      z.discriminatedUnion("op", [
        z.strictObject({ op: z.literal("put"), key: text, value: text }),
        z.strictObject({ op: z.literal("delete"), key: text }),
      ]),
    ),
  }),
  z.strictObject({ action: z.literal("discard"), seen }),
  z.strictObject({ action: z.literal("publish"), seen, comment, only: CANARY_TARGET.optional() }),
  z.strictObject({
    action: z.literal("assign"),
    seen,
    comment,
    release: z.number(),
    only: CANARY_TARGET.optional(),
  }),
]);
export type ConfigAction = z.infer<typeof CONFIG_ACTION>;
