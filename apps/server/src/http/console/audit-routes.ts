import {
  AUDIT_ACTIONS,
  type Caller,
  nameOf,
  type NodeClient,
  readAudit,
  recordReveal,
} from "@dt/cluster/internal";
import type { Audit } from "@dt/console/answers";
import { Parameters } from "../parameters.ts";
import { jsonResponse } from "../response.ts";
import type { Query, Route } from "../route.ts";
import type { Admission } from "./admission.ts";

const SHOWN_RECORDS = 200;
const RECORD_MS = 2000;
/** A page polls while it shows secrets, so one record covers this time after a click on Reveal. */
const REVEAL_MS = 600_000;

/** Serves the audit trail to administrators. */
export function auditRoute(client: NodeClient, admission: Admission): Route {
  return {
    async GET({ request, parameters }) {
      await admission.admitAdmin(request);
      const given = new Parameters(parameters);
      const [user, action, target] = ["user", "action", "target"].map(
        (name) => given.text(name) ?? "",
      );
      given.finish();
      const records = await readAudit(client.raft, {
        user,
        action,
        target,
        limit: SHOWN_RECORDS + 1,
      });
      const hasMore = records.length > SHOWN_RECORDS;
      return jsonResponse(200, {
        actions: AUDIT_ACTIONS,
        records: records.slice(0, SHOWN_RECORDS),
        hasMore,
      } satisfies Audit);
    },
  };
}

/** Records who sees secrets in the console. */
export class Reveals {
  readonly #client: NodeClient;
  /** When each click of a user was recorded for each target. */
  readonly #seenMs = new Map<string, number>();

  constructor(client: NodeClient) {
    this.#client = client;
  }

  /** Without a quorum, the console still shows the secrets, and the node logs who saw them. */
  async record({ report, request }: Query, caller: Caller, target: string): Promise<void> {
    const click = String(request.headers["dt-reveal"]).slice(0, 20);
    const key = `${nameOf(caller.identity)} ${click} ${target}`;
    const nowMs = performance.now();
    this.#seenMs.forEach((ms, each) => nowMs - ms >= REVEAL_MS && this.#seenMs.delete(each));
    if (this.#seenMs.has(key)) {
      return;
    }
    this.#seenMs.set(key, nowMs);
    try {
      await recordReveal(this.#client.onBehalfOf(caller).raft, target, RECORD_MS);
    } catch (cause) {
      report(
        new Error(
          `the audit trail lacks that ${nameOf(caller.identity)} revealed the secrets of ${target}`,
          { cause },
        ),
      );
    }
  }
}
