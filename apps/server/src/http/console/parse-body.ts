import { tryParseJson } from "@dt/codec/internal";
import type { z } from "zod";
import { HttpError } from "../http-error.ts";
import { jsonExcess } from "../json-limits.ts";

/** Parses and validates a JSON body. Throws DT_HTTP_REQUEST. */
export function parseBody<T extends z.ZodType>(schema: T, body: Buffer): z.infer<T> {
  const excess = jsonExcess(body);
  if (excess !== null) {
    throw new HttpError("DT_HTTP_REQUEST", excess);
  }
  const json = tryParseJson(body);
  if (json === undefined) {
    throw new HttpError("DT_HTTP_REQUEST", "the body is not valid JSON");
  }
  const result = schema.safeParse(json);
  if (!result.success) {
    const [issue] = result.error.issues;
    const path = issue?.path.join(".") ?? "";
    throw new HttpError("DT_HTTP_REQUEST", `${path}: ${issue?.message ?? "invalid"}`);
  }
  return result.data;
}
