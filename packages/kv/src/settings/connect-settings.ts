import type { RaftClient, RaftClientOptions } from "@dt/raft";
import { CONNECT_DEFAULTS, openWithClient } from "@dt/raft/internal";
import type { LoginOptions } from "@dt/rpc";
import { pickKnown } from "@dt/codec/internal";
import { CONFIG_GROUP_ID } from "../client/connect.ts";
import { KvClient } from "../client/kv-client.ts";
import { checker } from "../errors.ts";
import { originEndpoints } from "./settings-file.ts";
import { schemaLoader } from "./settings-loader.ts";
import type { SettingsOptions } from "./settings-options.ts";
import { Settings, SETTINGS_RULES } from "./settings.ts";

/** Options of `connectSettings`. */
export interface ConnectSettingsOptions<T> extends SettingsOptions<T>, LoginOptions {
  /** The application's zone. A replica in it serves the watch. Default: none. */
  readonly zone?: string | undefined;
  /** Follows published releases instead of individual key writes. Default true. */
  readonly releases?: boolean | undefined;
}

const DEFAULTS: Record<keyof ConnectSettingsOptions<unknown>, unknown> = {
  schema: undefined,
  namespace: undefined,
  releases: true,
  instance: undefined,
  file: undefined,
  staleMs: undefined,
  onProblem: undefined,
  ...CONNECT_DEFAULTS,
};

/**
 * Connects to a cluster and loads an application's settings, like `openSettings`. `endpoints` names one or more nodes,
 * such as `"db-1:7001,db-2:7001"`. The result owns the connection.
 */
export async function connectSettings<T>(
  endpoints: RaftClientOptions["endpoints"],
  options: ConnectSettingsOptions<T>,
): Promise<ConnectedSettings<T>> {
  const resolved = checker.resolve(options, DEFAULTS, {}) as ConnectSettingsOptions<T>;
  // Here `timeoutMs` limits the wait at startup, not each call.
  return openWithClient(endpoints, { ...resolved, timeoutMs: undefined }, checker, async (raft) => {
    const settings = new ConnectedSettings(raft, pickKnown(resolved, SETTINGS_RULES));
    await settings.start();
    return settings;
  });
}

/** Settings with a connection of their own. Create them with `connectSettings`. */
export class ConnectedSettings<T> extends Settings<T> {
  readonly #raft: RaftClient;
  #closed: Promise<void> | null = null;

  constructor(raft: RaftClient, options: SettingsOptions<T>) {
    super(new KvClient(raft, { groupId: CONFIG_GROUP_ID }), options, {
      ...schemaLoader(options.schema),
      origin: { endpoints: originEndpoints(raft.endpoints()) },
    });
    this.#raft = raft;
  }

  /** Stops following the server, removes this instance from the namespace's list, and closes the connection. */
  // oxlint-disable-next-line typescript/no-misused-promises -- it never rejects, so callers need not wait
  override close(): Promise<void> {
    this.#closed ??= this.leave().then(() => this.#raft.close());
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
