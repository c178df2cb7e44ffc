import type { ReleaseState } from "@dt/kv";
import { resolveRelease, thisInstance } from "@dt/kv/internal";
import { formatTime } from "../../amount.ts";
import type { CliContext } from "../../cli-context.ts";
import { usageError } from "../../cli-error.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { RunningCommand } from "../../running-command.ts";
import { relaySignals } from "../../signals/signal-relay.ts";
import { StopSignal } from "../../signals/stop-signal.ts";
import { print, printable, warn, type Terminal } from "../../terminal.ts";
import {
  followRelease,
  instanceOf,
  loadedFrom,
  type FollowOptions,
  type LoadedRelease,
} from "./follow-release.ts";
import { hiddenKeys } from "../hidden-keys.ts";
import { readRelease } from "../inspect/namespace-commands.ts";
import { contentOf, ReleaseFile, type FileOptions } from "./release-file.ts";
import { checkExists, readReleases } from "../with-releases.ts";

interface ExportOptions extends FollowOptions, FileOptions {
  readonly release?: number;
  readonly reveal: boolean;
  readonly watch?: boolean;
  readonly reloadTimeout: number;
  readonly reloadRetry: number;
}

/** Prints a release or writes it to a file. With `--watch`, keeps the file current and runs `reload` after each change. */
export async function exportRelease(
  context: CliContext,
  namespace: string,
  reload: readonly string[],
  options: ExportOptions,
): Promise<void> {
  const { terminal } = context;
  const { out, prefix } = options;
  const file =
    out === undefined || out === "-" ? null : new ReleaseFile(terminal.cwd, out, options);
  const format = file?.format ?? options.format ?? "yaml";
  if (prefix !== "" && format !== "env") {
    throw usageError("--prefix applies only to --format env");
  }
  if (options.watch === true) {
    if (file === null) {
      throw usageError("--watch needs --out FILE");
    }
    await watch(context, namespace, file, reload, options);
    return;
  }
  if (reload.length > 0 || typeof options.cache === "string") {
    throw usageError("a reload command and --cache need --watch");
  }
  const bases = await Promise.all(
    options.base.map((base) => readOnce(context, base, options, undefined)),
  );
  const main = await readOnce(context, namespace, options, options.release);
  const all = [...bases, main];
  const loaded = loadedFrom(
    all.map(({ values }) => values),
    main.release,
    main.schema,
  );
  const printed = options.key === undefined ? [...loaded.values.keys()] : [trimKey(options.key)];
  const states = all.map(({ seen }) => seen);
  if (file !== null) {
    await file.write(loaded);
    noteWritten(terminal, loaded, options);
  } else if (!options.reveal && hiddenKeys(terminal, printed, states).size > 0) {
    throw usageError("the release has secret values: pass --out FILE, or --reveal to print them");
  } else {
    await print(terminal.stdout, await contentOf(loaded, options));
  }
}

function readOnce(
  context: CliContext,
  namespace: string,
  options: ExportOptions,
  release: number | undefined,
): Promise<LoadedRelease & { readonly seen: ReleaseState }> {
  const instance = instanceOf(options);
  return readReleases(context, namespace, options, async (releases, seen) => {
    checkExists(namespace, seen);
    const due =
      seen.current === null || Object.keys(instance).length === 0
        ? 0
        : resolveRelease(releases.namespace, seen.current, thisInstance(instance));
    return {
      seen,
      schema: seen.policy.schema,
      ...(await readRelease(context.terminal, releases, seen, due || release)),
    };
  });
}

async function watch(
  context: CliContext,
  namespace: string,
  file: ReleaseFile,
  reload: readonly string[],
  options: ExportOptions,
): Promise<void> {
  const { terminal } = context;
  relaySignals();
  const apply = async (loaded: LoadedRelease): Promise<void> => {
    const restore = await file.write(loaded);
    if (restore !== null && reload.length > 0) {
      try {
        await runReload(new RunningCommand(reload, {}, terminal), options.reloadTimeout);
      } catch (error) {
        await restore();
        throw error;
      }
    }
    noteWritten(terminal, loaded, options);
  };
  const stop = new StopSignal();
  const follower = {
    apply,
    done: stop.requested,
    retryMs: options.reloadRetry,
    formats: file.formats,
  };
  await followRelease(context, namespace, options, follower).finally(() => stop.release());
}

async function runReload(running: RunningCommand, timeoutMs: number): Promise<void> {
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    running.stop();
  }, timeoutMs);
  const code = await running.exit.finally(() => clearTimeout(timer));
  if (isLate || code !== 0) {
    const what = isLate
      ? `did not finish within ${formatTime(timeoutMs)}`
      : `exited with code ${code}`;
    throw new Error(`the reload command ${what}`);
  }
}

function noteWritten(
  { stderr }: Terminal,
  { release }: LoadedRelease,
  { out = "" }: FileOptions,
): void {
  warn(stderr, `dt: ${printable(out)} has release ${release}\n`);
}
