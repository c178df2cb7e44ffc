import type { OpenNode } from "@dt/cluster";
import { KvError, Releases } from "@dt/kv";
import { localNamespaces, RolloutDriver, type LocalNamespace } from "@dt/kv/internal";
import { RepeatLog } from "@dt/rpc/internal";
import type { Logger } from "pino";
import { metric } from "../metrics/definitions.ts";
import type { Family, Value } from "../metrics/family.ts";

const STEP_MS = 1000;
/** The instance counts are at least this old when a scrape has them counted again. */
const COUNT_MS = 5000;
const STATUSES = ["current", "pending", "rejected"] as const;

type Node = Pick<OpenNode, "client" | "configGroup" | "configState" | "leaderTasks">;

/** Advances the rolling releases of all namespaces while this node leads the config group. */
export class RolloutController {
  readonly #node: Node;
  readonly #logger: Logger;
  readonly #failures: RepeatLog;
  #namespaces: LocalNamespace[] = [];
  /** The revision of `#namespaces`. A watch would be more exact, but it slows every write to the tree. */
  #revision = -1;
  readonly #drivers = new Map<string, RolloutDriver>();
  /** The namespaces with a step in flight. */
  readonly #busy = new Set<string>();
  #instances: Value[] = [];
  /** Infinity while the instances are being counted. */
  #countedMs = -Infinity;

  constructor(node: Node, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
    this.#failures = new RepeatLog((facts, message) => logger.warn(facts, message), {
      message: "cannot check the instances of a namespace",
    });
    node.leaderTasks.add(async (term) => {
      while (await term.sleep(STEP_MS)) {
        this.#tick();
      }
      this.#drivers.clear();
    });
  }

  /** Only the leader has samples. A scrape never waits for the cluster, so the instances are those of the previous one. */
  metrics(): Family[] {
    const namespaces = this.#led();
    if (performance.now() - this.#countedMs >= COUNT_MS) {
      void this.#count(namespaces);
    }
    return [
      metric("dt_config_instances", namespaces.length === 0 ? [] : this.#instances),
      metric("dt_config_rollouts", namespaces.filter(({ isRolling }) => isRolling).length),
      metric(
        "dt_config_rollout_failed",
        namespaces
          .filter(({ hasFailed }) => hasFailed)
          .map(({ namespace }) => ({ labels: { namespace }, value: 1 })),
      ),
    ];
  }

  #led(): readonly LocalNamespace[] {
    const { configGroup, configState } = this.#node;
    if (!configGroup.isLeader) {
      return [];
    }
    if (this.#revision !== configState.tree.revision) {
      this.#revision = configState.tree.revision;
      this.#namespaces = [...localNamespaces(configState.tree)];
    }
    return this.#namespaces;
  }

  #tick(): void {
    const rolling = new Set(this.#led().flatMap((each) => (each.isRolling ? each.namespace : [])));
    for (const namespace of this.#drivers.keys()) {
      if (!rolling.has(namespace)) {
        this.#drivers.delete(namespace);
      }
    }
    for (const namespace of rolling) {
      if (!this.#busy.has(namespace)) {
        void this.#step(namespace);
      }
    }
  }

  async #step(namespace: string): Promise<void> {
    this.#busy.add(namespace);
    try {
      const driver =
        this.#drivers.get(namespace) ?? new RolloutDriver(this.#node.client.tree, namespace);
      this.#drivers.set(namespace, driver);
      const { release, state, problems } = (await driver.step())?.rollout ?? {};
      if (state === "failed") {
        this.#logger.warn({ namespace, release, problems }, "a rolling release was rolled back");
      }
    } catch (error) {
      // The driver's client may have been replaced.
      this.#drivers.delete(namespace);
      this.#fail(namespace, error);
    } finally {
      this.#busy.delete(namespace);
    }
  }

  async #count(namespaces: readonly LocalNamespace[]): Promise<void> {
    this.#countedMs = Infinity;
    const values: Value[] = [];
    for (const { namespace } of namespaces.filter(({ hasInstances }) => hasInstances)) {
      try {
        const all = await new Releases(this.#node.client.tree, namespace).instances();
        for (const status of STATUSES) {
          const matching = all.filter(
            (each) => !(each instanceof KvError) && each.status === status,
          );
          values.push({ labels: { namespace, status }, value: matching.length });
        }
      } catch (error) {
        this.#fail(namespace, error);
        if (!(error instanceof KvError)) {
          break;
        }
      }
    }
    this.#instances = values;
    this.#countedMs = performance.now();
  }

  #fail(namespace: string, error: unknown): void {
    if (this.#node.configGroup.isLeader) {
      this.#failures.note(namespace, { error, namespace });
    }
  }
}
