import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  backoffMs,
  ignore,
  is,
  isError,
  isStandardSchema,
  ANY,
  FLAG,
  type OptionRules,
} from "@dt/codec/internal";
import { isLoginRejection } from "@dt/raft/internal";
import { RpcError } from "@dt/rpc";
import type { KvClient } from "../client/kv-client.ts";
import type { KvHeader } from "../command/header.ts";
import { checker, KvError } from "../errors.ts";
import { thisInstance } from "../releases/records/canary-rule.ts";
import { InstanceRecord } from "../releases/instances/instance-record.ts";
import { ReleaseKeys } from "../releases/records/release-keys.ts";
import { SettingsFile, type KeptSettings, type Rejection } from "./settings-file.ts";
import { followKeys, followPublished, SettingsLayer, type LayerState } from "./settings-layer.ts";
import {
  hashContent,
  LastingRejection,
  schemaLoader,
  Superseded,
  type SettingsContent,
  type SettingsLoader,
  type Wave,
} from "./settings-loader.ts";
import type { SettingsOptions } from "./settings-options.ts";

/** The maximum delay of a timer. */
const MAX_TIMER_MS = 0x7fff_ffff;
/** The default wait at startup. Without a file, it is that of every `connect`. */
const TIMEOUT_MS = { withFile: 5000, withoutFile: 10_000 };
const STALE_MS = 10_000;
const KEEPING = "keeping the current settings";
/** How long `leave` waits for the cluster. */
const LEAVE_MS = 1000;
const MAX_RETRY_MS = 300_000;
export const SETTINGS_RULES: OptionRules<SettingsOptions<never>> = {
  releases: FLAG,
  instance: ANY,
  file: ANY,
  timeoutMs: is.optional(is.matching("a number above 0", (ms) => typeof ms === "number" && ms > 0)),
  onProblem: ANY,
  schema: is.matching("a Standard Schema, such as a zod schema", isStandardSchema),
  namespace: is.matching("a string or an array of strings", (names: unknown) =>
    [names].flat().every((name) => typeof name === "string"),
  ),
  staleMs: is.optional(is.integer(2, MAX_TIMER_MS)),
};

const NO_CONTENT: SettingsContent = { layers: [], releases: [], secrets: [], schemas: [] };

/** The origin of the current settings. */
export type SettingsSource = "server" | "file" | "defaults";

/**
 * Loads an application's settings and keeps them up to date. If the cluster does not provide them, it falls back to the local
 * file, reports the problem and keeps retrying. It starts on the schema's defaults only if the cluster has no settings for it.
 *
 * Without a usable file, it rejects with DT_KV_SETTINGS_INVALID if the stored settings are invalid, and with DT_KV_SETTINGS_LOCAL
 * if the cluster is unavailable or rejects the login. It rejects with DT_KV_SETTINGS_FILE if the file belongs to another cluster, and has a
 * namespace that this cluster lacks.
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
  readonly #kv: KvClient;
  readonly #options: SettingsOptions<T>;
  readonly #loader: SettingsLoader<T>;
  readonly #namespaces: readonly string[];
  readonly #layers: readonly SettingsLayer[];
  /** Report the running release of each namespace. Empty without `releases`. */
  readonly #records: readonly InstanceRecord[];
  readonly #file: SettingsFile | null;
  readonly #closing = new AbortController();
  readonly #listeners: ((now: T, before: T) => void)[] = [];
  /** Resolves when the server's values have next been validated, successfully or not. */
  #seen = Promise.withResolvers<void>();
  /** The assigned release of each namespace. `#superseded` resolves when they change. */
  #assigned: readonly (number | undefined)[] = [];
  #superseded = Promise.withResolvers<void>();
  /** The releases that the program is starting with, or null. */
  #starting: readonly number[] | null = null;
  /** The states that last failed to load. The layers may have received later ones since. */
  #failed: readonly LayerState[] = [];
  #current: { readonly value: T } | null = null;
  #source: SettingsSource = "defaults";
  /** The input of `current`. */
  #content = NO_CONTENT;
  /** The content to which `reject` returns. */
  #previous: SettingsContent | null = null;
  #rejection: Rejection | null = null;
  /** The content of the file at startup. A failure to read it is reported only if the content is needed. */
  #kept: KeptSettings | null = null;
  #fileProblem: KvError | null = null;
  /** Set if the file belongs to another cluster. */
  #foreign: { readonly kept: KeptSettings; readonly problem: KvError } | null = null;
  #hasSaved = false;
  /** The ID of the cluster, once a node has responded to `#probe`. */
  #clusterId: string | null = null;
  /** A probe that any replica serves. It ends before the first load, so that a copy of another cluster is never used. */
  #identified: Promise<unknown> | null = null;
  #retry: NodeJS.Timeout | undefined;
  /** The failed loads since the last successful one. */
  #failures = 0;
  /** The release of each namespace that failed to load, or 0. */
  #rejected: readonly number[] = [];
  #isLoading = false;
  #hasChanged = false;
  /** Why `current` differs from the last state that the server sent, or null. */
  #problem: KvError | null = null;
  /** Set while the cluster does not respond. */
  #outage: KvError | null = null;
  /** The last message that `onProblem` received. It is not repeated while the problem lasts. */
  #reported = "";

  /** `loader` is for `dt config`, and can change in any release. */
  constructor(kv: KvClient, options: SettingsOptions<T>, loader?: SettingsLoader<T>) {
    checker.checkOptions(options, SETTINGS_RULES);
    const { file, namespace, releases = false } = options;
    const namespaces = typeof namespace === "string" ? [namespace] : namespace;
    const events = { onState: this.#onState, onAway: this.#onUnavailable };
    const instance = thisInstance(options.instance);
    const { signal } = this.#closing;
    this.#kv = kv;
    this.#loader = loader ?? schemaLoader(options.schema);
    this.#options = options;
    this.#namespaces = namespaces;
    this.#file = file === undefined ? null : new SettingsFile(file, namespaces);
    this.#layers = namespaces.map((name) => {
      const follow = () =>
        releases ? followPublished(kv, name, instance, signal) : followKeys(kv, name, signal);
      return new SettingsLayer(follow, events);
    });
    const { formats = [] } = this.#loader;
    const traits = formats.length === 0 ? instance : { ...instance, formats };
    this.#records =
      releases && loader?.isHidden !== true
        ? namespaces.map((name) => new InstanceRecord(kv, name, traits, signal, loader?.onUnlisted))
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

  /** Why `current` may be out of date, or null if it is up to date. Use it in a health check. */
  get problem(): KvError | null {
    const failure = this.#layers.find((layer) => layer.failure !== null)?.failure;
    return this.#outage ?? (failure ? fallbackError(KEEPING, failure) : this.#problem);
  }

  /**
   * The release in use for each namespace. Omits namespaces without a release, and is empty without
   * the `releases` option.
   */
  get releases(): ReadonlyMap<string, number> {
    return new Map(
      this.#namespaces
        .map((name, i) => [name, this.#content.releases[i] ?? 0] as const)
        .filter(([, release]) => release !== 0),
    );
  }

  /** Calls `listener` after each change of `current`, with the new and the previous settings. */
  onChange(listener: (now: T, before: T) => void): this {
    this.#listeners.push(listener);
    return this;
  }

  /**
   * Rejects the current settings, for example after a failed health check. The instance returns to its previous settings,
   * if it has any, and reports `reason`, which fails a rolling release. With `file`, the rejection survives a restart.
   * It ends when the instance loads other settings from the cluster, such as after a rollback.
   */
  reject(reason: string): void {
    checker.check({ reason }, { reason: is.string });
    this.#rejection = { hash: this.#hash(this.#content), reason };
    void this.#load();
  }

  /** Stops following the server. `current` keeps its value. */
  close(): void {
    this.#closing.abort();
  }

  /** Stops following the server, and waits briefly until the instance's records are deleted. */
  async leave(): Promise<void> {
    this.#closing.abort();
    const removed = Promise.all(this.#records.map((record) => record.removed()));
    await Promise.race([removed, pause(LEAVE_MS, null, { ref: false })]);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Loads the initial settings. `openSettings` calls this. */
  async start(): Promise<void> {
    try {
      this.#kept = (await this.#file?.read()) ?? null;
      this.#rejection = this.#kept?.rejection ?? null;
    } catch (error) {
      this.#fileProblem = asProblem(error);
    }
    for (const layer of this.#layers) {
      void layer.follow(this.#closing.signal);
    }
    const waiting = new AbortController();
    const defaultMs = this.#file === null ? TIMEOUT_MS.withoutFile : TIMEOUT_MS.withFile;
    const timeoutMs = Math.min(this.#options.timeoutMs ?? defaultMs, MAX_TIMER_MS);
    const signal = AbortSignal.any([waiting.signal, this.#closing.signal]);
    const late = pause(timeoutMs, undefined, { signal }).catch(ignore);
    // Unlike a watch, a failed read names its cause, such as a rejected login.
    const probe = this.#probe(timeoutMs, signal);
    this.#identified = this.#file === null ? null : this.#probe(timeoutMs, signal, true);
    const outage = await Promise.race([this.#seen.promise, late.then(() => probe)]);
    waiting.abort();
    if (this.#current === null) {
      try {
        await this.#useLocal(outage ?? null);
      } catch (error) {
        this.close();
        throw error;
      }
    }
    void this.#monitor();
  }

  /** A watch reconnects silently, so only a read can detect an outage. */
  async #monitor(): Promise<void> {
    const { signal } = this.#closing;
    const intervalMs = Math.ceil((this.#options.staleMs ?? STALE_MS) / 2);
    while (await pause(intervalMs, true, { signal, ref: false }).catch(() => false)) {
      const outage = await this.#probe(intervalMs, signal);
      if (outage === null) {
        this.#endOutage();
      } else if (this.#outage === null && !signal.aborted) {
        this.#outage = outage;
        this.#report(outage);
      }
    }
  }

  /** Returns null if a leader responds, or with `stale` any replica. A rejection is a response, and the watch reports it. */
  async #probe(timeoutMs: number, signal: AbortSignal, stale = false): Promise<KvError | null> {
    const [name = ""] = this.#namespaces;
    try {
      const key = this.#options.releases === true ? new ReleaseKeys(name).current : name;
      await this.#kv.get(key, { timeoutMs, signal, stale, onHeader: this.#onHeader });
      return null;
    } catch (error) {
      return error instanceof KvError ? null : fallbackError(KEEPING, error);
    }
  }

  readonly #onHeader = ({ clusterId }: KvHeader): void => {
    this.#clusterId = clusterId;
    const problem = this.#kept && this.#file?.checkCluster(this.#kept, clusterId);
    if (this.#kept && problem) {
      this.#foreign = { kept: this.#kept, problem };
      [this.#kept, this.#rejection, this.#fileProblem] = [null, null, problem];
    }
  };

  #endOutage(): void {
    if (this.#outage !== null) {
      this.#outage = null;
      this.#reported = this.problem?.message ?? "";
    }
  }

  readonly #onState = (): void => {
    const assigned = this.#layers.map(({ state }) => state?.release);
    if (!isDeepStrictEqual(assigned, this.#assigned)) {
      this.#assigned = assigned;
      this.#superseded.resolve();
      this.#superseded = Promise.withResolvers();
    }
    void this.#load();
  };

  /** Applies the server's values once all namespaces have been received. */
  async #load(): Promise<void> {
    this.#hasChanged = true;
    if (this.#isLoading || this.#layers.some(({ state }) => state === null)) {
      return;
    }
    this.#isLoading = true;
    await this.#identified;
    while (this.#hasChanged) {
      this.#hasChanged = false;
      await this.#apply(this.#layers.flatMap(({ state }) => state ?? []));
    }
    this.#isLoading = false;
    this.#seen.resolve();
    this.#seen = Promise.withResolvers();
  }

  /** A missing namespace keeps its last good values, and the other namespaces continue to update. */
  async #apply(live: readonly LayerState[]): Promise<void> {
    const states = live.map((state) => ({ ...state, values: new Map(state.values) }));
    const missing = this.#namespaces.filter((_, i) => states[i]?.isMissing);
    const kept = missing.length > 0 && this.#current === null ? this.#useFile() : null;
    const last = kept ?? this.#content;
    const content: SettingsContent = {
      layers: states.map(({ isMissing, values }, i) => (isMissing && last.layers[i]) || values),
      releases: states.map(
        ({ isMissing, release }, i) => (isMissing && last.releases[i]) || release,
      ),
      schemas: states.map(({ isMissing, schema }, i) => (isMissing && last.schemas[i]) || schema),
      secrets: [
        ...new Set(
          states.flatMap(({ isMissing, secrets }) => (isMissing ? last.secrets : secrets)),
        ),
      ],
    };
    this.#endOutage();
    clearTimeout(this.#retry);
    const wave = this.#waveOf(states);
    const rejection = this.#rejection;
    let value: T;
    try {
      this.#checkCluster(states);
      if (rejection !== null && rejection.hash === this.#hash(content)) {
        throw new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: [rejection.reason] });
      }
      const isTrial = this.#current === null && this.#kept !== null && !isSame(this.#kept, content);
      const superseded = this.#superseded.promise;
      const reportStart = (): void => {
        this.#starting = content.releases;
        this.#rejected = [];
        this.#reportStatus(null);
      };
      value = await this.#loader
        .load(content, { wave, isTrial, superseded, reportStart })
        .finally(() => (this.#starting = null));
    } catch (error) {
      const problem = asProblem(error);
      if (!(problem.cause instanceof Superseded)) {
        this.#failed = states;
        await this.#onFailure(problem, content);
      }
      return;
    }
    // A rejection that was made during the load remains.
    this.#rejection = this.#rejection === rejection ? null : this.#rejection;
    this.#rejected = [];
    this.#failures = 0;
    const isAllMissing = missing.length === states.length;
    const fallback = kept === null ? this.#source : "file";
    this.#take(value, isAllMissing ? fallback : "server", content);
    this.#setProblem(missing.length === 0 ? null : this.#missingError(missing));
    // A mistyped name must not replace the copy of the correct namespaces.
    const isMistyped = isAllMissing || (missing.length > 0 && this.#file?.isForeign === true);
    // A release replaces the copy only after it has passed all its waves.
    if (!isMistyped && !(wave !== undefined && (this.#kept !== null || this.#hasSaved))) {
      await this.#save(this.#content);
    }
  }

  /** Throws DT_KV_SETTINGS_FILE at startup if only another cluster's file has a namespace. The endpoints are then probably wrong. */
  #checkCluster(states: readonly LayerState[]): void {
    if (this.#foreign === null || this.#current !== null) {
      return;
    }
    const { kept, problem } = this.#foreign;
    const isAbsent = (state: LayerState | undefined): boolean =>
      state?.isMissing === true || (this.#options.releases === true && state?.release === 0);
    const absent = this.#namespaces.filter(
      (_, i) => isAbsent(states[i]) && (kept.layers[i]?.size ?? 0) > 0,
    );
    if (absent.length > 0) {
      const problems = [
        reasonOf(problem),
        ...absent.map((name) => `this cluster has no settings in "${name}"`),
        "check the endpoints, publish the settings here, or delete the file",
      ];
      throw new KvError({ code: "DT_KV_SETTINGS_FILE", problems });
    }
  }

  /** Also withdraws the health report in each namespace whose rollout has ended. */
  #waveOf(states: readonly LayerState[]): Wave | undefined {
    const rolling = this.#records.filter((_, i) => states[i]?.wave !== undefined);
    for (const record of this.#records.filter((each) => !rolling.includes(each))) {
      record.reportHealth(undefined);
    }
    const [shortest] = states
      .flatMap(({ wave }) => wave ?? [])
      .toSorted((a, b) => a.healthyMs - b.healthyMs);
    return (
      shortest && {
        ...shortest,
        reportHealth: (health) => rolling.forEach((record) => record.reportHealth(health)),
      }
    );
  }

  async #onFailure(problem: KvError, content: SettingsContent): Promise<void> {
    const hash = this.#hash(content);
    if (problem.cause instanceof LastingRejection) {
      this.#rejection = { hash, reason: problem.cause.message };
    }
    let mustRetry = this.#rejection?.hash !== hash;
    if (!mustRetry && this.#current !== null) {
      const good = isSame(this.#content, content) ? this.#previous : this.#content;
      if (good !== null) {
        await this.#save(good);
        mustRetry = !(await this.#revert(good));
      }
    }
    this.#findRejected();
    this.#setProblem(this.#withUnpublished(problem, content.releases));
    const { retryMs } = this.#loader;
    if (mustRetry && retryMs !== undefined) {
      const delayMs = backoffMs(++this.#failures, retryMs, Math.max(retryMs, MAX_RETRY_MS));
      const retry = (): void => void (this.#closing.signal.aborted || this.#load());
      this.#retry = setTimeout(retry, delayMs).unref();
    }
  }

  /** Returns false if the content no longer loads. */
  async #revert(content: SettingsContent): Promise<boolean> {
    try {
      if (content !== this.#content) {
        const value = await this.#loader.load(content, { isTrial: false, isRevert: true });
        this.#take(value, this.#source, content);
        this.#previous = null;
      }
      return true;
    } catch (error) {
      this.#report(asProblem(error));
      return false;
    }
  }

  /** Only a namespace whose values have changed can be the cause of a failure, unless the current settings were rejected. */
  #findRejected(): void {
    const { layers, releases } = this.#content;
    const isCurrent = this.#rejection?.hash === this.#hash(this.#content);
    this.#rejected = this.#failed.map(({ values, release }, i) =>
      !isCurrent && isDeepStrictEqual(values, layers[i]) && release === releases[i] ? 0 : release,
    );
  }

  #hash(content: SettingsContent): string {
    return hashContent(content, this.#loader.program);
  }

  async #save(content: SettingsContent): Promise<void> {
    const revision = Math.max(...this.#layers.map(({ state }) => state?.revision ?? 0));
    const clusterId = this.#clusterId ?? this.#kept?.origin?.clusterId ?? null;
    const origin = { ...this.#loader.origin, clusterId };
    this.#hasSaved = true;
    await this.#file
      ?.write({ revision, savedMs: Date.now(), ...content, origin, rejection: this.#rejection })
      .catch((error: unknown) => this.#report(asProblem(error)));
  }

  #missingError(names: readonly string[]): KvError {
    const problems = names.map((name) => {
      const hasValues = (this.#content.layers[this.#namespaces.indexOf(name)]?.size ?? 0) > 0;
      return `namespace "${name}" does not exist${hasValues ? "; keeping its last values" : ""}`;
    });
    return new KvError({ code: "DT_KV_SETTINGS_MISSING", problems });
  }

  /** A namespace without a release has no values, which the schema reports only as missing settings. */
  #withUnpublished(problem: KvError, releases: readonly number[]): KvError {
    const { fault } = problem;
    const isPublished = this.#options.releases === true;
    const empty = this.#namespaces.filter((_, i) =>
      isPublished ? releases[i] === 0 : this.#layers[i]?.state?.isMissing,
    );
    if (fault.code !== "DT_KV_SETTINGS_INVALID" || empty.length === 0) {
      return problem;
    }
    const what = isPublished ? "has no published release for this instance" : "does not exist";
    const notes = empty.map((name) => `namespace "${name}" ${what}`);
    return new KvError({ ...fault, problems: [...notes, ...fault.problems] }, { cause: problem });
  }

  /** Falls back when the server's settings are invalid or unavailable. */
  async #useLocal(outage: KvError | null): Promise<void> {
    if (this.#isLoading) {
      // The server has responded in time, and only the validation is slow.
      await this.#seen.promise;
    }
    if (this.#current !== null) {
      return;
    }
    const foreign =
      this.#kept !== null && this.#clusterId === null
        ? this.#file?.checkEndpoints(this.#kept, this.#loader.origin?.endpoints)
        : null;
    if (foreign) {
      [this.#kept, this.#fileProblem] = [null, foreign];
    }
    const kept = this.#useFile();
    // A watch that has timed out does not know why.
    const cause = outage === null ? this.problem : (this.#problem ?? outage);
    const isRejected = cause?.code === "DT_KV_SETTINGS_INVALID";
    if (kept === null) {
      const isFinal = isRejected || cause?.code === "DT_KV_SETTINGS_FILE";
      const reason = foreign?.message ?? "there is no local copy to start from";
      throw isFinal ? cause : fallbackError(reason, cause);
    }
    const from = `the settings saved at ${new Date(kept.savedMs).toISOString()}`;
    const loading = { isTrial: this.#rejection !== null, superseded: this.#superseded.promise };
    let value: T;
    try {
      value = await this.#loader.load(kept, loading);
    } catch (error) {
      const { cause: why } = asProblem(error);
      if (why instanceof Superseded) {
        return this.#useLocal(outage);
      }
      if (why instanceof LastingRejection) {
        // The copy is no better, so the next start tries the assigned release again.
        this.#rejection = null;
        await this.#save(kept);
      }
      throw fallbackError(
        `cannot use ${from} either, because of these problems: ${reasonOf(error)}`,
        cause,
      );
    }
    if (this.#current !== null) {
      // The server has responded in the meantime.
      return;
    }
    this.#take(value, "file", kept);
    const problem = fallbackError(`using ${from}`, cause);
    if (isRejected) {
      this.#findRejected();
      this.#reportStatus(cause.message);
    }
    this.#problem = problem;
    this.#outage = outage && problem;
    this.#report(problem);
    if (this.#rejection !== (kept.rejection ?? null)) {
      await this.#save(kept);
    }
  }

  #useFile(): KeptSettings | null {
    if (this.#fileProblem !== null) {
      this.#report(this.#fileProblem);
      this.#fileProblem = null;
    }
    return this.#kept;
  }

  #take(value: T, source: SettingsSource, content: SettingsContent): void {
    const before = this.#current;
    const last = before === null ? this.#kept : this.#content;
    this.#previous =
      last === null || last === NO_CONTENT || isSame(last, content) ? this.#previous : last;
    this.#current = { value };
    this.#source = source;
    this.#content = content;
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

  /** Records the outcome of loading the server's values. */
  #setProblem(problem: KvError | null): void {
    this.#problem = problem;
    this.#reportStatus(problem?.message ?? null);
    if (problem === null) {
      this.#reported = this.problem?.message ?? "";
    } else {
      this.#report(problem);
    }
  }

  #reportStatus(problem: string | null): void {
    for (const [i, record] of this.#records.entries()) {
      // The kept release of a deleted namespace differs from a new release with the same number.
      const isKept = this.#layers[i]?.state?.isMissing === true;
      const release = isKept ? 0 : (this.#content.releases[i] ?? 0);
      const starting = isKept ? release : (this.#starting?.[i] ?? release);
      const running = starting === release ? { release } : { release: 0, starting };
      record.report({ ...running, problem, rejected: this.#rejected[i] ?? 0 });
    }
  }

  readonly #onUnavailable = (error: unknown): void => {
    this.#report(fallbackError(KEEPING, error));
  };

  #report(problem: KvError): void {
    if (problem.message !== this.#reported) {
      this.#reported = problem.message;
      const { onProblem = warn } = this.#options;
      onProblem(problem);
    }
  }
}

function isSame(a: SettingsContent, b: SettingsContent): boolean {
  return isDeepStrictEqual([a.releases, a.layers], [b.releases, b.layers]);
}

function fallbackError(use: string, given: unknown): KvError {
  // An earlier fallback error has the original failure as its cause.
  const cause =
    given instanceof KvError && given.code === "DT_KV_SETTINGS_LOCAL" ? given.cause : given;
  const why = isError(cause)
    ? describeOutage(cause)
    : "no node responded in time; check the endpoints, the TLS options and the login";
  const problems = [`cannot load the settings from the cluster (${why})`, use];
  return new KvError({ code: "DT_KV_SETTINGS_LOCAL", problems }, { cause });
}

/** A client whose login is rejected finds no leader, although the cluster is running. */
function describeOutage({ cause, message }: Error): string {
  return cause instanceof RpcError && isLoginRejection(cause)
    ? `the login is rejected; check the user and password, or the token: ${cause.message}`
    : message;
}

function reasonOf(error: unknown): string {
  return error instanceof KvError && "problems" in error.fault
    ? error.fault.problems.join(", ")
    : String(error);
}

function asProblem(cause: unknown): KvError {
  return cause instanceof KvError
    ? cause
    : new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: [String(cause)] }, { cause });
}

function warn({ code, message }: KvError): void {
  process.emitWarning(message, { type: "SettingsWarning", code });
}
