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
      const readers = { env: "env or by dt config exec", properties: "properties or by Spring" };
      const how = readers[format as keyof typeof readers] ?? format;
      const message = `the release cannot be read as ${how}: ${failure.fault.problems.join("; ")}`;
      lost.push({ message, isCollision, isFirst: replaced.length === 0 });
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
