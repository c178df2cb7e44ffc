import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { KvClient } from "../client/kv-client.ts";
import { KvError } from "../errors.ts";
import { thisInstance } from "../releases/canary-rule.ts";
import { InstanceRecord } from "../releases/instance-record.ts";
import type { StoredValues } from "../releases/stored-values.ts";
import { SettingsDocument } from "./settings-document.ts";
import { SettingsFile, type KeptSettings } from "./settings-file.ts";
import { followKeys, followPublished, SettingsLayer } from "./settings-layer.ts";
import type { SettingsOptions } from "./settings-options.ts";
import { describeIssue, pathOf, type SettingsSchema } from "./settings-schema.ts";

/** The maximum delay of a timer. */
const MAX_TIMER_MS = 0x7fff_ffff;
const TIMEOUT_MS = 5000;

/** The origin of the current settings. */
export type SettingsSource = "server" | "file" | "defaults";

/**
 * Loads an application's settings and keeps them up to date. If the cluster does not respond, it falls back
 * to the local file or else the schema's defaults, reports the problem and keeps retrying.
 *
 * Rejects with DT_KV_SETTINGS_INVALID if the stored settings are invalid and there is no local
 * file. Rejects with DT_KV_SETTINGS_LOCAL if the fallback does not satisfy the schema.
 */
export async function openSettings<T>(
  kv: KvClient,
  options: SettingsOptions<T>,
): Promise<Settings<T>> {
  const settings = new Settings(kv, options);
  await settings.start();
  return settings;
}

/** Settings that follow the server while the application runs. Create them with `openSettings`. */
export class Settings<T> {
  readonly #options: SettingsOptions<T>;
  readonly #namespaces: readonly string[];
  readonly #layers: readonly SettingsLayer[];
  /** Report the running release of each namespace. Empty without `releases`. */
  readonly #records: readonly InstanceRecord[];
  readonly #file: SettingsFile | null;
  readonly #closing = new AbortController();
  readonly #listeners: ((now: T, before: T) => void)[] = [];
  /** Resolves when the server's values have been validated for the first time, successfully or not. */
  readonly #seen = Promise.withResolvers<void>();
  #current: { readonly value: T } | null = null;
  #source: SettingsSource = "defaults";
  #releases: readonly number[] = [];
  #isLoading = false;
  #hasChanged = false;
  /** The last reported problem. */
  #problem: KvError | null = null;

  constructor(kv: KvClient, options: SettingsOptions<T>) {
    const { file, namespace, releases = false } = options;
    const namespaces = typeof namespace === "string" ? [namespace] : namespace;
    const events = { onState: () => void this.#load(), onAway: this.#onUnavailable };
    const instance = thisInstance(options.instance);
    const { signal } = this.#closing;
    this.#options = options;
    this.#namespaces = namespaces;
    this.#file = file === undefined ? null : new SettingsFile(file, namespaces);
    this.#layers = namespaces.map((name) => {
      const follow = () =>
        releases ? followPublished(kv, name, instance, signal) : followKeys(kv, name, signal);
      return new SettingsLayer(follow, events);
    });
    this.#records = releases
      ? namespaces.map((name) => new InstanceRecord(kv, name, instance, signal))
      : [];
  }

  /** The validated settings. The whole object is replaced on each change. */
  get current(): T {
    if (this.#current === null) {
      throw new Error("the settings were read before they were loaded");
    }
    return this.#current.value;
  }

  /** Whether the current settings came from the server, the local file or the schema's defaults. */
  get source(): SettingsSource {
    return this.#source;
  }

  /**
   * The release in use for each namespace. Omits namespaces without a release, and is empty without
   * the `releases` option.
   */
  get releases(): ReadonlyMap<string, number> {
    return new Map(
      this.#namespaces
        .map((name, i) => [name, this.#releases[i] ?? 0] as const)
        .filter(([, release]) => release !== 0),
    );
  }

  /** Calls `listener` after each change of `current`, with the new and the previous settings. */
  onChange(listener: (now: T, before: T) => void): this {
    this.#listeners.push(listener);
    return this;
  }

  /** Stops following the server. `current` keeps its value. */
  close(): void {
    this.#closing.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Loads the initial settings. `openSettings` calls this. */
  async start(): Promise<void> {
    for (const layer of this.#layers) {
      void layer.follow(this.#closing.signal);
    }
    const waiting = new AbortController();
    const { timeoutMs = TIMEOUT_MS } = this.#options;
    const late = pause(Math.min(timeoutMs, MAX_TIMER_MS), undefined, {
      signal: waiting.signal,
    }).catch(() => undefined);
    await Promise.race([this.#seen.promise, late]);
    waiting.abort();
    if (this.#current === null) {
      try {
        await this.#useLocal();
      } catch (error) {
        this.close();
        throw error;
      }
    }
  }

  /** Applies the server's values once all namespaces have been received. */
  async #load(): Promise<void> {
    this.#hasChanged = true;
    if (this.#isLoading || this.#layers.some(({ state }) => state === null)) {
      return;
    }
    this.#isLoading = true;
    while (this.#hasChanged) {
      this.#hasChanged = false;
      const states = this.#layers.flatMap(({ state }) => state ?? []);
      const revision = Math.max(...states.map((state) => state.revision));
      const layers = states.map(({ values }) => new Map(values));
      const releases = states.map(({ release }) => release);
      try {
        this.#take(await this.#check(layers), "server", releases);
        this.#problem = null;
        this.#reportStatus(null);
        await this.#file?.write({ revision, savedMs: Date.now(), layers, releases });
      } catch (error) {
        const problem = this.#withUnpublished(asProblem(error), releases);
        this.#report(problem);
        if (problem.code === "DT_KV_SETTINGS_INVALID") {
          this.#reportStatus(problem.message);
        }
      }
    }
    this.#isLoading = false;
    this.#seen.resolve();
  }

  /** A namespace without a release has no values, which the schema reports only as missing settings. */
  #withUnpublished(problem: KvError, releases: readonly number[]): KvError {
    const { fault } = problem;
    const empty = this.#namespaces.filter((_, i) => releases[i] === 0);
    if (
      this.#options.releases !== true ||
      fault.code !== "DT_KV_SETTINGS_INVALID" ||
      empty.length === 0
    ) {
      return problem;
    }
    const notes = empty.map(
      (name) => `namespace "${name}" has no published release for this instance`,
    );
    return new KvError({ ...fault, problems: [...notes, ...fault.problems] }, { cause: problem });
  }

  #check(layers: readonly StoredValues[]): Promise<T> {
    return checkSettings(this.#options.schema, new SettingsDocument(layers));
  }

  /** Falls back when the server's settings are invalid or unavailable. */
  async #useLocal(): Promise<void> {
    const cause = this.#problem;
    const kept = await this.#readFile();
    if (kept === null && cause?.code === "DT_KV_SETTINGS_INVALID") {
      throw cause;
    }
    const from =
      kept === null
        ? "the defaults"
        : `the settings saved at ${new Date(kept.savedMs).toISOString()}`;
    const value = await this.#check(kept?.layers ?? []).catch((error: unknown) => {
      throw fallbackError(
        `cannot use ${from} either, because of these problems: ${reasonOf(error)}`,
        cause,
      );
    });
    if (this.#source === "server") {
      // The server has responded in the meantime.
      return;
    }
    this.#take(value, kept === null ? "defaults" : "file", kept?.releases ?? []);
    if (cause?.code === "DT_KV_SETTINGS_INVALID") {
      this.#reportStatus(cause.message);
    }
    this.#report(fallbackError(`using ${from}`, cause));
  }

  async #readFile(): Promise<KeptSettings | null> {
    try {
      return (await this.#file?.read()) ?? null;
    } catch (error) {
      this.#report(asProblem(error));
      return null;
    }
  }

  #take(value: T, source: SettingsSource, releases: readonly number[]): void {
    const before = this.#current;
    this.#current = { value };
    this.#source = source;
    this.#releases = releases;
    if (before !== null && !isDeepStrictEqual(before.value, value)) {
      for (const listener of this.#listeners) {
        try {
          listener(value, before.value);
        } catch (error) {
          // Rethrow as an uncaught exception, so that the remaining listeners are still called.
          process.nextTick(() => {
            throw error;
          });
        }
      }
    }
  }

  #reportStatus(problem: string | null): void {
    this.#records.forEach((record, i) =>
      record.report({ release: this.#releases[i] ?? 0, problem }),
    );
  }

  readonly #onUnavailable = (error: unknown): void => {
    this.#report(fallbackError("keeping the current settings", error));
  };

  #report(problem: KvError): void {
    if (problem.message !== this.#problem?.message) {
      this.#problem = problem;
      const { onProblem = warn } = this.#options;
      onProblem(problem);
    }
  }
}

function fallbackError(use: string, given: unknown): KvError {
  // An earlier fallback error has the original failure as its cause.
  const cause =
    given instanceof KvError && given.code === "DT_KV_SETTINGS_LOCAL" ? given.cause : given;
  const why =
    cause instanceof Error
      ? cause.message
      : "no node responded in time; check the endpoints, the TLS options and the login";
  const problems = [`cannot load the settings from the cluster (${why})`, use];
  return new KvError({ code: "DT_KV_SETTINGS_LOCAL", problems }, { cause });
}

function reasonOf(error: unknown): string {
  return error instanceof KvError && "problems" in error.fault
    ? error.fault.problems.join(", ")
    : String(error);
}

/** Wraps an exception from the validator as a KvError. */
function asProblem(cause: unknown): KvError {
  return cause instanceof KvError
    ? cause
    : new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: [String(cause)] }, { cause });
}

function warn({ code, message }: KvError): void {
  process.emitWarning(message, { type: "SettingsWarning", code });
}

/**
 * Validates a document. The store is untyped, so a value that the schema rejects is retried with its alternative
 * interpretation, such as the string `42` instead of the number. Throws DT_KV_SETTINGS_INVALID with all issues.
 */
async function checkSettings<T>(schema: SettingsSchema<T>, document: SettingsDocument): Promise<T> {
  const { validate } = schema["~standard"];
  const first = await validate(document.toObject());
  if (first.issues === undefined) {
    return first.value;
  }
  const second = await validate(document.toObject(first.issues.map(pathOf)));
  if (second.issues === undefined) {
    return second.value;
  }
  // Report the issue with the first interpretation of each value.
  const earlier = new Map(first.issues.map((issue) => [pathOf(issue).join("/"), issue]));
  const issues = second.issues.map((issue) => earlier.get(pathOf(issue).join("/")) ?? issue);
  throw new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: issues.map(describeIssue) });
}
