import { KvError, type DraftEdit, type ReleaseState, type StoredValues } from "@dt/kv";
import {
  diffValues,
  hasContent,
  isSecret,
  keepSecrets,
  MASK,
  packValues,
  secretsIn,
  secretsOf,
  unpackValues,
} from "@dt/kv/internal";
import { keepTypes } from "../../../documents/release-values.ts";
import { writeRelease, type ReleaseFormat } from "../../config/release-formats.ts";
import { HttpError } from "../../http-error.ts";
import type { FileAction } from "./config-action.ts";
import { FileThread } from "./file-thread.ts";
import { editsOf } from "./save-draft.ts";

/** Converts between the draft of a namespace and a file. */
export class NamespaceFiles {
  readonly #thread = new FileThread();

  /** Writes the draft for the editor. Saving this text changes nothing. */
  async show(state: ReleaseState, format: "yaml" | "json", reveal: boolean): Promise<string> {
    const packed = await packValues(masked(state, reveal));
    return (await this.#thread.run({ values: packed, format })).text;
  }

  /** Writes the draft as `dt config export` writes a release. */
  async download(state: ReleaseState, format: ReleaseFormat, reveal: boolean): Promise<string> {
    try {
      return await writeRelease(masked(state, reveal), state.policy.schema, {
        format,
        prefix: "",
      });
    } catch (error) {
      throw error instanceof KvError && error.fault.code === "DT_KV_SETTINGS_INVALID"
        ? new HttpError("DT_HTTP_FORMAT", error.fault.problems.join("; "))
        : error;
    }
  }

  /** Returns the edits that give the draft the settings of a file, and the warnings about the file. */
  async editsFor(
    state: ReleaseState,
    file: FileAction,
  ): Promise<{ readonly edits: DraftEdit[]; readonly notes: readonly string[] }> {
    const { values } = state;
    const { name, base64, keySeparator = null, isImport } = file;
    const read = await this.#thread.run({
      name,
      bytes: Buffer.from(base64, "base64"),
      keySeparator,
    });
    const given = unmasked(keepTypes(unpackValues(read.values), values), values, secretsOf(state));
    checkNotExposed(given, state);
    // The editor shows each secret's line, so removing one there is explicit.
    const next = keepSecrets(given, isImport ? [values] : [], secretsOf(state));
    const kept = next.keptSecrets.map((key) => `${key}: the file lacks this secret, so it is kept`);
    const replaced = next.replacedSecrets.map((key) => `${key}: the file replaces this secret`);
    const changes = diffValues(values, next.values).filter(
      // The editor does not show types, so they are not what the user has changed.
      ({ before, after }) =>
        isImport || !(before instanceof Buffer && after instanceof Buffer && before.equals(after)),
    );
    return { edits: editsOf(changes), notes: [...read.notes, ...kept, ...replaced] };
  }
}

/** The mask of a value in a list names its key, because the key changes when an earlier item is removed. */
function masked(state: ReleaseState, reveal: boolean): StoredValues {
  const secrets = reveal ? [] : secretsOf(state);
  const maskOf = (key: string): Buffer =>
    Buffer.from(/(?:^|\/)@\d/u.test(key) ? `${MASK}${key}` : MASK);
  return new Map(
    Array.from(state.values, ([key, value]) => [
      key,
      hasContent(value) && isSecret(key, secrets) ? maskOf(key) : value,
    ]),
  );
}

/** Replaces each mask with its secret. Throws DT_HTTP_REQUEST for one that has no secret, or has moved to a key that is not secret. */
function unmasked(
  given: StoredValues,
  held: StoredValues,
  secrets: readonly string[],
): StoredValues {
  const values = new Map(given);
  for (const [key, value] of given) {
    if (
      value?.toString("latin1", 0, MASK.length) === MASK &&
      held.get(key)?.equals(value) !== true
    ) {
      const source = value.toString("utf8", MASK.length) || key;
      const secret = isSecret(source, secrets) ? held.get(source) : undefined;
      if (source === key || secret !== undefined) {
        if (!(secret instanceof Buffer && isSecret(key, secrets))) {
          throw new HttpError(
            "DT_HTTP_REQUEST",
            `${key}: the value is a mask; enter the real value, or restore the secret's key`,
          );
        }
        values.set(key, secret);
      }
    }
  }
  return values;
}

/** Throws DT_HTTP_REQUEST if a key that is not secret gets the value of a secret in the draft or the release. */
function checkNotExposed(given: StoredValues, state: ReleaseState): void {
  const secrets = secretsOf(state);
  const hidden = new Map(
    [state.base?.values ?? new Map(), state.values]
      .flatMap((values) => secretsIn(values, secrets))
      .map(([key, value]) => [value.toString("latin1"), key]),
  );
  for (const [key, value] of given) {
    const isNew = value !== null && state.values.get(key)?.equals(value) !== true;
    const source = isNew && !isSecret(key, secrets) && hidden.get(value.toString("latin1"));
    if (typeof source === "string") {
      throw new HttpError(
        "DT_HTTP_REQUEST",
        `${key}: this would show the value of the secret ${source}; mark ${key} secret first, or restore the secret's key`,
      );
    }
  }
}
