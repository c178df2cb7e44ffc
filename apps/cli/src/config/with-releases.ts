import { KvError, Releases, type ReleaseState } from "@dt/kv";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import { withTree, withTreeToRead, type ConnectOptions } from "../client/connect.ts";
import { warn, type Terminal } from "../terminal.ts";

/** Reads from a namespace. Each call gets the full timeout. */
export function readReleases<T>(
  context: CliContext,
  namespace: string,
  options: ConnectOptions,
  read: (releases: Releases, seen: ReleaseState) => T | Promise<T>,
): Promise<T> {
  context.namespace = namespace;
  return withTreeToRead(
    context,
    options,
    async (tree) => {
      const releases = new Releases(tree, namespace);
      return read(releases, await releases.state());
    },
    { isLong: true },
  );
}

/** Changes a namespace. A write whose response is lost is retried, and applied once. */
export function changeReleases<T>(
  context: CliContext,
  namespace: string,
  options: ConnectOptions,
  change: (releases: Releases) => Promise<T>,
): Promise<T> {
  context.namespace = namespace;
  return withTree(context, { ...options, exactlyOnce: true }, (tree) =>
    change(new Releases(tree, namespace)),
  );
}

/** Returns a handler that replaces DT_KV_DENIED by `fallback`. */
export function ifDenied<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof KvError && error.code === "DT_KV_DENIED") {
      return fallback;
    }
    throw error;
  };
}

/** Whether the namespace has a release, a draft or a policy. */
export function exists({ currentRevision, draftRevision, policyRevision }: ReleaseState): boolean {
  return currentRevision + draftRevision + policyRevision > 0;
}

/** Without this warning, a mistyped namespace would look like one without changes or instances. */
export function warnOfNoRelease({ stderr }: Terminal, namespace: string): void {
  warn(
    stderr,
    `dt: warning: ${namespace} has no release; list the namespaces with dt config list\n`,
  );
}

export function checkExists(namespace: string, seen: ReleaseState): void {
  if (!exists(seen)) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key: `config/${namespace}`, kind: "namespace" });
  }
}
