import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { KvPermission } from "@dt/kv";
import type { DueRelease, PollingInstance } from "@dt/kv/internal";
import type { Logger } from "pino";
import type { Admitted } from "../console/admission.ts";
import { HttpError } from "../http-error.ts";
import { ReleaseCache, type WrittenRelease } from "./release-cache.ts";
import type { ReleaseRequest } from "./release-request.ts";

const WARNING_INTERVAL_MS = 60_000;

export interface ServedRelease extends DueRelease, WrittenRelease {}

/** Reads the releases of HTTP clients, and records those clients as instances. */
export class ReleaseReader {
  readonly #client: NodeClient;
  readonly #logger: Logger;
  readonly #cache = new ReleaseCache();
  #warnedMs = -Infinity;

  constructor(client: NodeClient, logger: Logger) {
    this.#client = client;
    this.#logger = logger;
  }

  /** Returns null if the instance has no release. Rejects with DT_KV_DENIED or DT_HTTP_FORMAT. */
  async read(
    admitted: Admitted,
    polling: PollingInstance,
    request: ReleaseRequest,
  ): Promise<ServedRelease | null> {
    const { caller, acl } = admitted;
    const { keys } = polling;
    acl.check(caller, "read", keys.current);
    acl.check(caller, "read", keys.releases);
    const { tree } = this.#client;
    const due = await polling.due(tree);
    if (due.revision === 0) {
      return null;
    }
    const written =
      due.release === 0 ? null : await this.#cache.get(tree, keys.namespace, due, request.style);
    if (request.hasId && permits(admitted, "write", keys.instances)) {
      const [release, problem] =
        written instanceof HttpError
          ? [due.release, written.message]
          : [request.known[0]?.release ?? due.release, request.problem];
      const user = `${caller.identity.kind}:${caller.identity.name}`;
      // A full disk or quota must not keep the settings from an application.
      await polling
        .report(tree, user, release, problem)
        .catch((error: unknown) => this.#warn(error, keys.namespace, caller.address));
    }
    if (written instanceof HttpError) {
      throw written;
    }
    return written === null ? null : { ...due, ...written };
  }

  close(): void {
    this.#cache.close();
  }

  #warn(error: unknown, namespace: string, address: string): void {
    if (performance.now() - this.#warnedMs >= WARNING_INTERVAL_MS) {
      this.#warnedMs = performance.now();
      this.#logger.warn(
        { error, namespace, address },
        "cannot record an HTTP client as an instance",
      );
    }
  }
}

/** Checks an optional permission, without logging a denial. */
export function permits(
  { caller, acl: { guard } }: Admitted,
  permission: KvPermission,
  key: string,
): boolean {
  return !guard.isOn || guard.permits(caller.identity, permission, CONFIG_GROUP_ID, key, false);
}

export function noRelease(namespace: string): HttpError {
  return new HttpError("DT_HTTP_NO_RELEASE", `${namespace} has no release for this instance`);
}
