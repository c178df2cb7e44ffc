import { KvClient } from "@dt/kv";
import { mayHaveSecret, recordsByNamespace, type KeyNode } from "@dt/kv/internal";
import type { Store } from "@dt/server/internal";
import { Option } from "commander";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import type { ConnectOptions } from "../client/connect.ts";

export const REVEAL: Option = new Option(
  "--reveal",
  "print releases and drafts that have secret values",
).default(false);

export interface RevealOptions extends ConnectOptions {
  readonly reveal: boolean;
  readonly stale?: boolean;
}

/** Decides whether a `dt kv` command may print values. Only the drafts and releases of the config center cost requests. */
export class SecretGuard {
  readonly #context: CliContext;
  readonly #options: RevealOptions;
  /** The namespaces that this command has recorded in the audit trail. */
  readonly #recorded = new Set<string>();

  constructor(context: CliContext, options: RevealOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * Call it before printing the nodes. Rejects with DT_CLI_USAGE if one may have a marked secret. With `--reveal`, it
   * writes audit records instead.
   */
  async check(
    store: Store,
    nodes: Iterable<KeyNode>,
    remedy: string = "pass --reveal to print them",
  ): Promise<void> {
    // A flat store has no namespaces.
    if (!(store instanceof KvClient)) {
      return;
    }
    const { reveal, stale = false } = this.#options;
    const records = recordsByNamespace(nodes);
    if (reveal) {
      await this.#record([...records.keys()].filter((name) => !this.#recorded.has(name)));
      return;
    }
    const reader: Pick<KvClient, "get" | "relatedSecrets"> = {
      get: (key) => store.get(key, { stale }),
      relatedSecrets: (key) => store.relatedSecrets(key, { stale }),
    };
    for (const [namespace, all] of records) {
      if (await mayHaveSecret(reader, namespace, all)) {
        throw usageError(
          `the output may contain secret values of namespace ${namespace}: ${remedy}`,
        );
      }
    }
  }

  async #record(namespaces: readonly string[]): Promise<void> {
    if (namespaces.length > 0) {
      namespaces.forEach((name) => this.#recorded.add(name));
      const { recordReveals } = await import("../auth/audit-command.ts");
      await recordReveals(this.#context, this.#options, namespaces);
    }
  }
}
