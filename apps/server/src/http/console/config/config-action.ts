import { z } from "zod";
import { RELEASE_FORMATS } from "../../config/release-formats.ts";

const text = z.string();
const seen = z.string();
const comment = z.string().default("");
const count = z.int().min(0).optional();
const waves = z.array(z.number()).optional();
const rolling = z
  .strictObject({ waves, healthyMs: count, timeoutMs: count, maxFailures: count })
  .optional();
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
  rolling,
});
export type Proposal = z.infer<typeof PROPOSAL>;

/** Selects the text for the editor, or a download. */
export const FILE_REQUEST = z.union([
  z.strictObject({ edit: z.enum(["yaml", "json"]) }),
  z.strictObject({ download: z.enum(RELEASE_FORMATS) }),
]);

/** `seen` is the state that the edits started from, and `accepted` that of a conflict which the user has decided. */
const SAVE = { seen, accepted: seen.optional() };

/** Replaces the draft with a file. */
const FILE_ACTION = z.strictObject({
  action: z.literal("file"),
  ...SAVE,
  name: text,
  base64: text,
  keySeparator: text.min(1).optional(),
  isImport: z.boolean(),
});
export type FileAction = z.infer<typeof FILE_ACTION>;

/** The console's actions on a namespace. `seen` identifies the state that the user saw. */
export const CONFIG_ACTION = z.discriminatedUnion("action", [
  z.strictObject({
    action: z.literal("edit"),
    ...SAVE,
    edits: z.array(
      z.discriminatedUnion("op", [
        z.strictObject({ op: z.literal("put"), key: text, value: text }),
        z.strictObject({ op: z.literal("delete"), key: text }),
      ]),
    ),
    /** Keys to mark secret. */
    secrets: z.array(text).default([]),
  }),
  FILE_ACTION,
  z.strictObject({ action: z.literal("discard"), seen }),
  /** Ends the rollout of this release, in whichever wave it is. */
  z.strictObject({ action: z.literal("stop"), release: z.int().min(1) }),
  z.strictObject({
    action: z.literal("publish"),
    seen,
    comment,
    only: CANARY_TARGET.optional(),
    rolling,
  }),
  PROPOSAL.required({ release: true }).extend({ action: z.literal("assign"), comment }),
]);
export type ConfigAction = z.infer<typeof CONFIG_ACTION>;
export type SaveAction = Extract<ConfigAction, { action: "edit" | "file" }>;
