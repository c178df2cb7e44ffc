import type { IncomingMessage } from "node:http";
import type { NodeClient } from "@dt/cluster/internal";
import type { KvClient } from "@dt/kv";
import {
  resolveRelease,
  pollRecordKey,
  readAssignment,
  type ReleaseKeys,
  type StoredAssignment,
} from "@dt/kv/internal";
import type { Logger } from "pino";
import type { Admission, Admitted } from "../console/admission.ts";
import { TreeReader } from "../console/config/tree-reader.ts";
import { HttpError } from "../http-error.ts";
import { Assignments } from "./assignments.ts";
import { PollRecords } from "./poll-records.ts";
import { ReleaseCache, type DueRelease, type WrittenRelease } from "./release-cache.ts";
import { isFlat } from "./release-formats.ts";
import type { ReleaseRequest } from "./release-request.ts";

export interface ServedRelease extends WrittenRelease {
  readonly release: number;
  /** The mod revision of the assignment of each base, and then of the requested namespace. */
  readonly revisions: readonly number[];
}

/** A caller, and the tree that it reads. A stale tree is the last known state of a cluster without a quorum. */
export interface Access {
  readonly admitted: Admitted;
  readonly tree: KvClient;
  readonly isStale: boolean;
}

/** The only check of a request, the first one of a long poll, or a later one. */
export type Check = "single" | "first" | "again";

/** Reads the releases of HTTP clients, and records those clients as instances. */
export class ReleaseReader {
  readonly assignments: Assignments;
  readonly #admission: Admission;
  readonly #client: NodeClient;
  readonly #trees: TreeReader;
  readonly #records: PollRecords;
  readonly #cache = new ReleaseCache();

  constructor(admission: Admission, client: NodeClient, logger: Logger) {
    this.assignments = new Assignments(client);
    this.#admission = admission;
    this.#client = client;
    this.#trees = new TreeReader(client);
    this.#records = new PollRecords(client, logger, () => this.assignments.afterWoken());
  }

  async admit(message: IncomingMessage, { allowsStale }: ReleaseRequest): Promise<Access> {
    if (!allowsStale) {
      const admitted = await this.#admission.admit(message);
      return { admitted, tree: this.#client.tree, isStale: false };
    }
    const admitted = await this.#admission.admitStale(message);
    return { admitted, ...(await this.#trees.open(admitted)) };
  }

  /** Checks no permission. */
  assignment({ tree, isStale }: Access, keys: ReleaseKeys): Promise<StoredAssignment> {
    return isStale ? readAssignment(tree, keys) : this.assignments.read(keys);
  }

  /**
   * Returns null if the instance has no release. Rejects with DT_KV_DENIED or DT_HTTP_FORMAT, and if a base has no release. The instance is recorded
   * before this resolves, unless the request is a long poll. With `file`, only a release that was imported from that file counts.
   */
  async read(
    access: Access,
    keys: ReleaseKeys,
    request: ReleaseRequest & { readonly file?: string },
    check: Check = "single",
  ): Promise<ServedRelease | null> {
    const { admitted, isStale } = access;
    const { caller, acl } = admitted;
    const { instance, known, style, file } = request;
    const all = [...request.bases, keys];
    for (const { current, releases } of all) {
      acl.check(caller, "read", current);
      acl.check(caller, "read", releases);
    }
    const due = await Promise.all(
      all.map(async (each): Promise<DueRelease> => {
        const { namespace } = each;
        const { assignment, ...revisions } = await this.assignment(access, each);
        return {
          namespace,
          release: resolveRelease(namespace, assignment, instance),
          ...revisions,
        };
      }),
    );
    const { release, revision } = due.at(-1) as DueRelease;
    if (revision === 0) {
      return null;
    }
    const absent = due.slice(0, -1).find((each) => each.release === 0);
    if (absent !== undefined) {
      throw isStale ? noQuorum() : noRelease(absent.namespace);
    }
    const written = release === 0 ? null : await this.#cache.get(this.#client.tree, due, style);
    if (file !== undefined && (written instanceof HttpError || !written?.files.includes(file))) {
      return null;
    }
    // A poll that a release has woken has nothing new to report.
    const isWoken =
      check === "again" &&
      !(written instanceof HttpError) &&
      written !== null &&
      !known.some(({ etag }) => etag === written.etag);
    if (request.hasId && !isStale && !isWoken) {
      const isUnwritable = written instanceof HttpError;
      const user = `${caller.identity.kind}:${caller.identity.name}`;
      const recorded = all.flatMap((each, i) =>
        admitted.may("write", each.instances)
          ? this.#records.add({
              key: pollRecordKey(each, user, instance.id),
              instance: isFlat(style.format) ? { ...instance, formats: [style.format] } : instance,
              release: (isUnwritable ? null : known[0]?.releases[i]) ?? due[i]?.release ?? 0,
              problem: isUnwritable ? written.message : request.problem,
              isUnconfirmed: known.length === 0,
            })
          : [],
      );
      await (check === "single" ? Promise.all(recorded) : null);
    }
    if (written instanceof HttpError) {
      throw written;
    }
    return written === null
      ? null
      : { ...written, release, revisions: due.map((each) => each.revision) };
  }

  close(): void {
    this.#cache.close();
    this.#records.close();
  }
}

export function noRelease(namespace: string): HttpError {
  return new HttpError("DT_HTTP_NO_RELEASE", `${namespace} has no release for this instance`);
}

export function noQuorum(): HttpError {
  const message = "the cluster has no quorum, and this node may not have the latest release";
  return new HttpError("DT_HTTP_NO_QUORUM", message, { "Retry-After": "1" });
}
