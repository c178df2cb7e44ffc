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

/** A rollout of a release, or without `release` of the draft. */
export const PROPOSAL = z.strictObject({
  seen,
  release: z.int().min(0).optional(),
  only: CANARY_TARGET.optional(),
  replace: z.boolean().optional(),
});
export type Proposal = z.infer<typeof PROPOSAL>;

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
    /** Keys to mark secret. */
    secrets: z.array(text).default([]),
  }),
  z.strictObject({ action: z.literal("discard"), seen }),
  z.strictObject({ action: z.literal("publish"), seen, comment, only: CANARY_TARGET.optional() }),
  PROPOSAL.required({ release: true }).extend({ action: z.literal("assign"), comment }),
]);
export type ConfigAction = z.infer<typeof CONFIG_ACTION>;
