import { setTimeout as pause } from "node:timers/promises";
import { KvError, Releases, type CanaryTarget, type RunningInstance } from "@dt/kv";
import { resolveRelease } from "@dt/kv/internal";
import { formatTime } from "../../amount.ts";
import type { CliContext } from "../../cli-context.ts";
import { CliError } from "../../cli-error.ts";
import { withLastingTree, type ConnectOptions } from "../../client/connect.ts";
import { printable, warn } from "../../terminal.ts";
import { listNames, releaseName } from "../publish/preview-text.ts";

const POLL_MS = 200;

export interface WaitOptions extends ConnectOptions {
  readonly wait: boolean;
  readonly waitTimeout: number;
  readonly dryRun: boolean;
}

interface Rollout {
  readonly namespace: string;
  /** The number of the change in the namespace's history. */
  readonly change: number;
  /** Default: all instances. */
  readonly only: CanaryTarget | undefined;
  /** Another rollback would not undo the change. */
  readonly isRollback?: boolean;
}

/** With `--wait`, waits until the selected instances run their assigned release. Throws DT_CLI_ROLLOUT if they do not. */
export async function awaitRollout(
  context: CliContext,
  rollout: Rollout,
  options: WaitOptions,
): Promise<void> {
  if (!options.wait || options.dryRun) {
    return;
  }
  context.namespace = rollout.namespace;
  const endMs = performance.now() + options.waitTimeout;
  const awaited = new Set<string>();
  const unloaded = (reason: string, late: readonly RunningInstance[]): CliError => {
    context.advice =
      rollout.isRollback === true
        ? null
        : `nothing was undone: see dt config who ${rollout.namespace}, or run dt config rollback ${rollout.namespace}`;
    return failure(reason, late);
  };
  const poll = async (releases: Releases): Promise<RunningInstance[]> => {
    for (;;) {
      const instances = await readSelected(releases, rollout);
      const late = instances.filter(({ status }) => status !== "current");
      if (late.length === 0) {
        return instances;
      }
      if (late.some(({ status }) => status === "rejected")) {
        throw unloaded("an instance rejected the release", late);
      }
      if (performance.now() >= endMs) {
        throw unloaded(
          `some instances did not load the release within ${formatTime(options.waitTimeout)}`,
          late,
        );
      }
      late.forEach(({ id }) => awaited.add(id));
      await pause(POLL_MS);
    }
  };
  const running = await withLastingTree(
    context,
    options,
    (tree) => poll(new Releases(tree, rollout.namespace)),
    { isRead: true },
  );
  running.forEach(({ id }) => awaited.delete(id));
  const { stderr } = context.terminal;
  if (awaited.size > 0) {
    warn(
      stderr,
      `dt: warning: these instances stopped before they loaded the release: ${listNames([...awaited])}\n`,
    );
  }
  // A first deployment has no instances yet, but a canary that nobody runs has not been tested.
  if (running.length === 0 && (rollout.only !== undefined || awaited.size > 0)) {
    throw failure("no instance runs the release");
  }
  const count = running.length === 1 ? "1 instance runs" : `${running.length} instances run`;
  warn(stderr, `dt: ${running.length === 0 ? "warning: no instance runs" : count} the release\n`);
}

async function readSelected(
  releases: Releases,
  { change, only }: Rollout,
): Promise<RunningInstance[]> {
  const instances = await releases.instances();
  const [last] = await releases.history(1);
  if (last instanceof KvError) {
    throw last;
  }
  if ((last?.change ?? 0) !== change) {
    throw failure("another client changed the assignment during the wait");
  }
  const selection = { release: 0, rules: [{ ...only, release: 1 }] };
  return instances.flatMap((each) =>
    each instanceof KvError || resolveRelease(releases.namespace, selection, each) === 0
      ? []
      : each,
  );
}

function failure(reason: string, late: readonly RunningInstance[] = []): CliError {
  const instances = late
    .toSorted((a, b) => Number(b.status === "rejected") - Number(a.status === "rejected"))
    .map(({ id, due, release, starting, status, problem }) => {
      const running =
        starting === undefined
          ? `still runs ${releaseName(release)}`
          : `is still starting release ${starting}`;
      const what = status === "rejected" ? `rejected release ${due}` : running;
      return printable(`${id} ${what}${problem === null ? "" : `: ${problem}`}`);
    });
  return new CliError({ code: "DT_CLI_ROLLOUT", reason, instances });
}
