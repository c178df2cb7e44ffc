import { isUtf8 } from "node:buffer";
import type { NodeClient } from "@dt/cluster/internal";
import type { Difference, Namespace, Shown } from "@dt/console/answers";
import {
  KvError,
  listNamespaces,
  Releases,
  resolveRelease,
  diffValues,
  type CanaryRule,
  type ReleaseState,
  type Release,
} from "@dt/kv";
import { HttpError } from "../../http-error.ts";
import { Parameters } from "../../parameters.ts";
import { readBody } from "../../read-body.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { keyOf } from "../../tree/key-path.ts";
import type { Admission } from "../admission.ts";
import { parseBody } from "../parse-body.ts";
import { CONFIG_ACTION, CANARY_TARGET, type ConfigAction } from "./config-action.ts";

/** Number of history entries on a page. */
const SHOWN_CHANGES = 30;

/** Builds the console's view of a namespace. */
async function viewNamespace(releases: Releases, state: ReleaseState): Promise<Namespace> {
  const [history, instances] = await Promise.all([
    releases.history(SHOWN_CHANGES),
    releases.instances(),
  ]);
  const { base, current, draft, values } = state;
  return {
    namespace: releases.namespace,
    seen: nameOf(state),
    current,
    base: base === null ? null : { release: base.release },
    values: [...values]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => ({ key, value: show(value) })),
    changes: viewDifferences(base?.values ?? new Map(), values),
    editors: [...new Set(draft.map(({ author }) => author))],
    history: history.filter(isRead),
    instances: instances.filter(isRead).toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    damaged: [...history, ...instances].filter((each) => !isRead(each)).map(String),
  };
}

function viewDifferences(from: Release["values"], to: Release["values"]): Difference[] {
  return diffValues(from, to).map(({ key, before, after }) => ({
    key,
    ...(before === undefined ? {} : { before: show(before) }),
    ...(after === undefined ? {} : { after: show(after) }),
  }));
}

function isRead<T>(record: T | KvError): record is T {
  return !(record instanceof KvError);
}

/** Returns an id that is unique to this state. */
function nameOf({ currentRevision, draftRevision }: ReleaseState): string {
  return `${currentRevision}.${draftRevision}`;
}

function show(value: Buffer | null): Shown {
  if (value === null) {
    return null;
  }
  return isUtf8(value) ? value.toString("utf8") : { bytes: value.length };
}

/** The directory in which @dt/kv stores releases. */
const ROOT = "config";
const MAX_BODY_BYTES = 2 << 20;
/** Number of recently served states to cache. An action is conditional on the state that its page shows. */
const MAX_STATES = 200;

/** The console's routes for configuration releases, with one path for each namespace. */
export class ConfigRoutes {
  readonly #admission: Admission;
  readonly #client: NodeClient;
  readonly #states = new Map<string, ReleaseState>();

  constructor(admission: Admission, client: NodeClient) {
    this.#admission = admission;
    this.#client = client;
  }

  get route(): Route {
    return { GET: (query) => this.#show(query), POST: (query) => this.#act(query) };
  }

  async #show(query: Query): Promise<HttpResponse> {
    const namespace = keyOf(query.rest);
    const { caller, acl } = await this.#admission.admit(query.request);
    const key = namespace === "" ? ROOT : `${ROOT}/${namespace}`;
    acl.check(caller, "read", key);
    const given = new Parameters(query.parameters);
    const only = given.text("only");
    const [from, to] = [given.integer("from"), given.integer("to")];
    given.finish();
    if (namespace === "") {
      return jsonResponse(200, { namespaces: await listNamespaces(this.#client.tree) });
    }
    if (from !== null && to !== null) {
      return jsonResponse(200, { differences: await this.#compare(namespace, from, to) });
    }
    return only === null
      ? this.#view(namespace)
      : jsonResponse(200, { hits: await this.#findHits(namespace, only) });
  }

  /** Compares two releases. Release 0 has no settings. */
  async #compare(namespace: string, from: number, to: number): Promise<Difference[]> {
    const releases = new Releases(this.#client.tree, namespace);
    const [before, after] = await Promise.all(
      [from, to].map(async (number) =>
        number === 0 ? new Map() : (await releases.release(number)).values,
      ),
    );
    return viewDifferences(before ?? new Map(), after ?? new Map());
  }

  /** Returns the running instances that a rule would select. */
  async #findHits(namespace: string, only: string): Promise<string[]> {
    const rules = [{ ...parseBody(CANARY_TARGET, Buffer.from(only)), release: 1 }];
    const releases = new Releases(this.#client.tree, namespace);
    return (await releases.instances())
      .flatMap((instance) =>
        !(instance instanceof KvError) &&
        resolveRelease(releases.namespace, { release: 0, rules }, instance) === 1
          ? [instance.id]
          : [],
      )
      .toSorted();
  }

  async #act(query: Query): Promise<HttpResponse> {
    const namespace = keyOf(query.rest);
    const { caller, acl } = await this.#admission.admit(query.request);
    const tooLarge = (): Error => new HttpError("DT_HTTP_REQUEST", "the edits are too large");
    const action = parseBody(CONFIG_ACTION, await readBody(query, MAX_BODY_BYTES, tooLarge));
    const isEdit = action.action === "edit" || action.action === "discard";
    acl.check(caller, "write", `${ROOT}/${namespace}${isEdit ? "/draft" : ""}`);
    const author = caller.identity.name === "" ? "console" : caller.identity.name;
    await this.#apply(new Releases(this.#client.tree, namespace), action, author);
    return this.#view(namespace);
  }

  async #apply(releases: Releases, action: ConfigAction, author: string): Promise<void> {
    if (action.action === "edit") {
      await releases.edit(action.edits, author);
      return;
    }
    const seen = this.#states.get(`${releases.namespace} ${action.seen}`);
    if (seen === undefined) {
      throw new HttpError("DT_HTTP_CHANGED", "the page is out of date: reload it");
    }
    if (action.action === "discard") {
      await releases.discard(seen);
    } else if (action.action === "publish") {
      const { comment, only } = action;
      await releases.publish(seen, { author, comment, only });
    } else {
      const { comment, only, release } = action;
      const { current } = seen;
      const assignment =
        only === undefined || current === null
          ? { release, rules: [] }
          : { release: current.release, rules: withCanary(current.rules, { ...only, release }) };
      await releases.assign(seen, assignment, { author, comment });
    }
  }

  async #view(namespace: string): Promise<HttpResponse> {
    const releases = new Releases(this.#client.tree, namespace);
    const state = await releases.state();
    const name = `${releases.namespace} ${nameOf(state)}`;
    this.#states.delete(name);
    this.#states.set(name, state);
    const [oldest] = this.#states.keys();
    if (this.#states.size > MAX_STATES && oldest !== undefined) {
      this.#states.delete(oldest);
    }
    return jsonResponse(200, await viewNamespace(releases, state));
  }
}

/** A canary release has at most one rule. */
function withCanary(rules: readonly CanaryRule[], next: CanaryRule): CanaryRule[] {
  return [next, ...rules.filter(({ release }) => release !== next.release)];
}
