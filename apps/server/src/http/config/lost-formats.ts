import { KvError, type Preview, type Releases, type StoredValues } from "@dt/kv";
import { NameCollision } from "./document.ts";
import { RELEASE_FORMATS, writeRelease, type ReleaseFormat } from "./release-formats.ts";

/** A format in which a new release cannot be served. */
export interface LostFormat {
  readonly message: string;
  /** Two keys get the same name. */
  readonly isCollision: boolean;
  /** The release has no predecessor. */
  readonly isFirst: boolean;
  /** An instance that would get the release reads this format. */
  readonly isRead: boolean;
}

/** The values of `dt config publish --format-check`. */
export type FormatCheck = "used" | "collisions" | "strict" | "warn";

/** Whether the loss of a format rejects a release. Otherwise it is a warning. */
export function isRejected(
  { isCollision, isFirst, isRead }: LostFormat,
  check: FormatCheck,
): boolean {
  const rejects = {
    used: isCollision && isRead,
    collisions: isCollision,
    strict: true,
    warn: false,
  };
  return !isFirst && rejects[check];
}

/**
 * Returns the formats that cannot represent `values`, although they can represent a release that it replaces. Nobody
 * reads a new namespace yet, so a first release is checked only for collisions.
 */
export async function findLostFormats(
  releases: Releases,
  { audiences }: Preview,
  values: StoredValues,
): Promise<LostFormat[]> {
  const replaced = audiences.flatMap(({ from }) => (from === 0 ? [] : from));
  const lost: LostFormat[] = [];
  for (const format of RELEASE_FORMATS) {
    const failure = await failureOf(values, format);
    const isCollision = failure instanceof NameCollision;
    let isLost = replaced.length === 0 && isCollision;
    for (const release of failure === null ? [] : replaced) {
      isLost ||= (await failureOf((await releases.release(release)).values, format)) === null;
    }
    if (isLost && failure !== null && "problems" in failure.fault) {
      const how = format === "env" ? "env or by dt config exec" : format;
      const moving = new Set(audiences.flatMap(({ instances }) => instances));
      const reader = (await releases.instances())
        .flatMap((each) => (each instanceof KvError ? [] : each))
        .find(({ id, formats = [] }) => moving.has(id) && formats.includes(format));
      const who = reader === undefined ? "" : `; the instance ${reader.id} reads that format`;
      const message = `the release cannot be read as ${how}: ${failure.fault.problems.join("; ")}${who}`;
      const isRead = reader !== undefined;
      lost.push({ message, isCollision, isFirst: replaced.length === 0, isRead });
    }
  }
  return lost;
}

async function failureOf(values: StoredValues, format: ReleaseFormat): Promise<KvError | null> {
  try {
    await writeRelease(values, null, { format, prefix: "" });
    return null;
  } catch (error) {
    if (error instanceof KvError) {
      return error;
    }
    throw error;
  }
}
