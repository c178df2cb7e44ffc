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

/** The longest time that a timer takes. */
const MAX_TIMER_MS = 0x7fff_ffff;
const TIMEOUT_MS = 5000;

/** Where the settings in use come from. */
export type SettingsSource = "server" | "file" | "defaults";

/**
 * Reads the settings of an application and follows them. Without an answer of the cluster it takes the local file, else the
 * defaults of the schema, says so, and goes on trying. Rejects with DT_KV_SETTINGS_INVALID, or DT_KV_SETTINGS_LOCAL when the
 * schema has no defaults for all that is missing.
 */
export async function openSettings<T>(
  kv: KvClient,
  options: SettingsOptions<T>,
): Promise<Settings<T>> {
  const settings = new Settings(kv, options);
  await settings.start();
  return settings;
}

/** Settings that follow the server while the application runs. `openSettings` makes them. */
export class Settings<T> {
  readonly #options: SettingsOptions<T>;
  readonly #namespaces: readonly string[];
  readonly #layers: readonly SettingsLayer[];
  /** By which others see what runs here; none without releases. */
  readonly #records: readonly InstanceRecord[];
  readonly #file: SettingsFile | null;
  readonly #closing = new AbortController();
  readonly #listeners: ((now: T, before: T) => void)[] = [];
  /** The values of the server have been looked at, whatever they were. */
  readonly #seen = Promise.withResolvers<void>();
  #current: { readonly value: T } | null = null;
  #source: SettingsSource = "defaults";
  #releases: readonly number[] = [];
  #isLoading = false;
  #hasChanged = false;
  /** The last one that was told. */
  #problem: KvError | null = null;

  constructor(kv: KvClient, options: SettingsOptions<T>) {
    const { file, namespace, releases = false } = options;
    const namespaces = typeof namespace === "string" ? [namespace] : namespace;
    const events = { onState: () => void this.#load(), onAway: this.#onAway };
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

  /** As the schema has made it; it is replaced as a whole when something changes. */
  get current(): T {
    if (this.#current === null) {
      throw new Error("the settings are used before they are open");
    }
    return this.#current.value;
  }

  get source(): SettingsSource {
    return this.#source;
  }

  /** Which release is in use, by its namespace; without `releases`, and where nothing is published yet, there is none. */
  get releases(): ReadonlyMap<string, number> {
    return new Map(
      this.#namespaces
        .map((name, i) => [name, this.#releases[i] ?? 0] as const)
        .filter(([, release]) => release !== 0),
    );
  }

  /** Called after each change of `current`, with what it was before. */
  onChange(listener: (now: T, before: T) => void): this {
    this.#listeners.push(listener);
    return this;
  }

  /** Follows no longer; `current` stays. */
  close(): void {
    this.#closing.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** For `openSettings`. */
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

  /** Takes what the server has, once it has said so of every namespace. */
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
        this.#tellOthers(null);
        await this.#file?.write({ revision, savedMs: Date.now(), layers, releases });
      } catch (error) {
        const problem = asProblem(error);
        this.#report(problem);
        if (problem.code === "DT_KV_SETTINGS_INVALID") {
          this.#tellOthers(problem.message);
        }
      }
    }
    this.#isLoading = false;
    this.#seen.resolve();
  }

  #check(layers: readonly StoredValues[]): Promise<T> {
    return checkSettings(this.#options.schema, new SettingsDocument(layers));
  }

  /** The server has no good settings, or says nothing. */
  async #useLocal(): Promise<void> {
    const cause = this.#problem;
    const kept = await this.#readFile();
    if (kept === null && cause?.code === "DT_KV_SETTINGS_INVALID") {
      throw cause;
    }
    const value = await this.#check(kept?.layers ?? []).catch((error: unknown) => {
      throw notOfServer(`and there are no others: ${String(error)}`, cause);
    });
    if (this.#source === "server") {
      // It has answered meanwhile.
      return;
    }
    const from =
      kept === null ? "the defaults" : `those of ${new Date(kept.savedMs).toISOString()}`;
    this.#take(value, kept === null ? "defaults" : "file", kept?.releases ?? []);
    if (cause?.code === "DT_KV_SETTINGS_INVALID") {
      this.#tellOthers(cause.message);
    }
    this.#report(notOfServer(`${from} are in use`, cause));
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
          // An error of the program that nobody has caught. The others hear of the change all the same.
          process.nextTick(() => {
            throw error;
          });
        }
      }
    }
  }

  #tellOthers(problem: string | null): void {
    this.#records.forEach((record, i) => record.tell({ release: this.#releases[i] ?? 0, problem }));
  }

  readonly #onAway = (error: unknown): void => {
    this.#report(notOfServer("they stay as they are", error));
  };

  #report(problem: KvError): void {
    if (problem.message !== this.#problem?.message) {
      this.#problem = problem;
      const { onProblem = warn } = this.#options;
      onProblem(problem);
    }
  }
}

function notOfServer(use: string, cause: unknown): KvError {
  const why = cause instanceof Error ? cause.message : "the cluster does not answer";
  const problems = [`the settings of the server cannot be had, ${use}`, why];
  return new KvError({ code: "DT_KV_SETTINGS_LOCAL", problems }, { cause });
}

/** What a validator throws is a problem like others. */
function asProblem(cause: unknown): KvError {
  return cause instanceof KvError
    ? cause
    : new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: [String(cause)] }, { cause });
}

function warn({ code, message }: KvError): void {
  process.emitWarning(message, { type: "SettingsWarning", code });
}

/**
 * What the schema makes of a document. The store has texts only: where the schema refuses what a value reads as, it gets the
 * other reading, such as the text `42` instead of the number. Throws DT_KV_SETTINGS_INVALID with all that is wrong.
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
  // What is wrong with a value is said of its first reading.
  const earlier = new Map(first.issues.map((issue) => [pathOf(issue).join("/"), issue]));
  const issues = second.issues.map((issue) => earlier.get(pathOf(issue).join("/")) ?? issue);
  throw new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: issues.map(describeIssue) });
}
