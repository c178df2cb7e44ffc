import type { NodeClient } from "@dt/cluster/internal";
import type {
  Acted,
  Difference,
  Namespace,
  NamespaceFile,
  Namespaces,
  Preview,
} from "@dt/console/answers";
import { KvError, Releases, type Assignment, type ReleaseState, type StoredValues } from "@dt/kv";
import {
  resolveRelease,
  diffBytes,
  diffValues,
  canaryAssignment,
  secretsOf,
} from "@dt/kv/internal";
import { z } from "zod";
import { findLostFormats, isRejected } from "../../config/lost-formats.ts";
import { HttpError } from "../../http-error.ts";
import { Parameters } from "../../parameters.ts";
import { readBody } from "../../read-body.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { takeKey } from "../../tree/key-path.ts";
import type { Admission, Admitted } from "../admission.ts";
import { Reveals } from "../audit-routes.ts";
import { parseBody } from "../parse-body.ts";
import {
  CONFIG_ACTION,
  CANARY_TARGET,
  FILE_REQUEST,
  PROPOSAL,
  type ConfigAction,
  type Proposal,
  type SaveAction,
} from "./config-action.ts";
import {
  isRead,
  mayUse,
  nameOf,
  ROOT,
  valuesOf,
  viewNamespace,
  viewNamespaces,
} from "./namespace-views.ts";
import { NamespaceFiles } from "./namespace-files.ts";
import { saveDraft } from "./save-draft.ts";
import { ShownStates } from "./shown-states.ts";
import { showChanges, withLines } from "./shown-values.ts";
import { readEach, TreeReader } from "./tree-reader.ts";

const SHOWN_NAMESPACES = 50;
const STOP_RETRIES = 3;
const MAX_BODY_BYTES = 2 << 20;

/** The console's routes for configuration releases, with one path for each namespace. */
export class ConfigRoutes {
  readonly #admission: Admission;
  readonly #client: NodeClient;
  readonly #reader: TreeReader;
  readonly #reveals: Reveals;
  readonly #states = new ShownStates();
  readonly #files = new NamespaceFiles();

  constructor(admission: Admission, client: NodeClient) {
    this.#admission = admission;
    this.#client = client;
    this.#reveals = new Reveals(client);
    this.#reader = new TreeReader(client);
  }

  get route(): Route {
    return { GET: (query) => this.#show(query), POST: (query) => this.#act(query) };
  }

  async #show(query: Query): Promise<HttpResponse> {
    const namespace = takeKey(query);
    const user = await this.#admission.admitStale(query.request);
    const { tree, isStale } = await this.#reader.open(user);
    const given = new Parameters(query.parameters);
    if (namespace === "") {
      const [find, limit] = [given.text("find") ?? "", given.integer("limit") ?? SHOWN_NAMESPACES];
      given.finish();
      const list = await viewNamespaces(tree, user, find, limit);
      return jsonResponse(200, { ...list, isStale } satisfies Namespaces);
    }
    const releases = new Releases(tree, namespace);
    checkUse(user, "read", releases);
    const [only, preview, reveal] = [
      given.text("only"),
      given.text("preview"),
      given.flag("reveal"),
    ];
    const [from, to] = [given.integer("from"), given.integer("to")];
    const [file, other] = [given.text("file"), given.text("other")];
    given.finish();
    if (reveal) {
      await this.#reveals.record(query, user.caller, releases.namespace);
    }
    if (file !== null) {
      const [asked, state] = [
        parseBody(FILE_REQUEST, Buffer.from(file)),
        await this.#read(releases),
      ];
      const text = await ("edit" in asked
        ? this.#files.show(state, asked.edit, reveal)
        : this.#files.download(state, asked.download, reveal));
      return jsonResponse(200, { text, seen: nameOf(state) } satisfies NamespaceFile);
    }
    if (other !== null) {
      const second = new Releases(tree, parseBody(z.string(), Buffer.from(other)));
      checkUse(user, "read", second);
      if (reveal) {
        await this.#reveals.record(query, user.caller, second.namespace);
      }
      return jsonResponse(200, { differences: await compareLive(releases, second, reveal) });
    }
    if (from !== null && to !== null) {
      return jsonResponse(200, { differences: await compare(releases, from, to, reveal) });
    }
    if (only !== null) {
      return jsonResponse(200, { hits: await findHits(releases, only) });
    }
    if (preview !== null) {
      const proposal = parseBody(PROPOSAL, Buffer.from(preview));
      return jsonResponse(200, await this.#preview(releases, proposal, reveal));
    }
    const view = await viewNamespace(releases, await this.#read(releases), user, reveal);
    return jsonResponse(200, { ...view, isStale } satisfies Namespace);
  }

  async #preview(releases: Releases, proposal: Proposal, reveal: boolean): Promise<Preview> {
    const seen = await this.#recall(releases, proposal.seen);
    const preview = await releases.preview(
      seen,
      proposal.release === undefined ? { only: proposal.only } : assignmentOf(seen, proposal),
      { reveal },
    );
    const { audiences, canaryKeys, unmatched, violations, rolloutWarning } = preview;
    const lost =
      proposal.release === undefined ? await findLostFormats(releases, preview, seen.values) : [];
    const rejected = lost.filter((each) => isRejected(each, "used"));
    const secrets = reveal ? [] : secretsOf(seen);
    return {
      audiences: await readEach(audiences, async (audience) => ({
        ...audience,
        changes: await withLines(showChanges(audience.changes, secrets)),
      })),
      canaryKeys,
      unmatched,
      violations: [...violations, ...rejected.map(({ message }) => message)],
      warnings: [
        ...lost.filter((each) => !rejected.includes(each)).map(({ message }) => message),
        ...(rolloutWarning === undefined ? [] : [rolloutWarning]),
      ],
    };
  }

  async #act(query: Query): Promise<HttpResponse> {
    const user = await this.#admission.admit(query.request);
    const { caller, acl } = user;
    const releases = new Releases(this.#client.onBehalfOf(caller).tree, takeKey(query));
    const tooLarge = (): Error => new HttpError("DT_HTTP_REQUEST", "the edits are too large");
    const action = parseBody(CONFIG_ACTION, await readBody(query, MAX_BODY_BYTES, tooLarge));
    const isDraftOnly =
      action.action === "discard" ||
      action.action === "file" ||
      (action.action === "edit" && action.secrets.length === 0);
    if (isDraftOnly) {
      acl.check(caller, "write", `${ROOT}/${releases.namespace}/draft`);
    } else {
      checkUse(user, "write", releases);
    }
    // A conflict shows values.
    checkUse(user, "read", releases);
    const author = caller.identity.name === "" ? "console" : caller.identity.name;
    if (action.action === "edit" || action.action === "file") {
      const reveal = new Parameters(query.parameters).flag("reveal");
      if (reveal) {
        await this.#reveals.record(query, caller, releases.namespace);
      }
      return jsonResponse(200, await this.#save(releases, action, author, reveal));
    }
    await this.#apply(releases, action, author);
    return jsonResponse(200, { notes: [], conflict: null } satisfies Acted);
  }

  async #save(
    releases: Releases,
    action: SaveAction,
    author: string,
    reveal: boolean,
  ): Promise<Acted> {
    const now = await this.#read(releases);
    const known = (name: string): ReleaseState | null =>
      name === nameOf(now) ? now : (this.#states.get(releases.namespace, name) ?? null);
    // After a restart, the node has forgotten the state. The user then confirms every difference.
    const accepted = known(action.accepted ?? action.seen);
    const base = known(action.seen) ?? accepted ?? now;
    if (action.action === "edit" && action.secrets.length > 0) {
      // This comes first, so that no other page shows the value in between.
      await releases.setPolicy(now, { secrets: [...now.policy.secrets, ...action.secrets] });
    }
    const { edits, notes } =
      action.action === "file"
        ? await this.#files.editsFor(base, action)
        : { edits: action.edits, notes: [] };
    const conflict = await saveDraft(releases, { edits, author, base, accepted });
    if (conflict === null) {
      return { notes, conflict };
    }
    const { state, changes } = conflict;
    this.#states.add(releases.namespace, state);
    const differences = await withLines(showChanges(changes, reveal ? [] : secretsOf(state)));
    return { notes, conflict: { seen: nameOf(state), differences } };
  }

  async #apply(
    releases: Releases,
    action: Exclude<ConfigAction, SaveAction>,
    author: string,
  ): Promise<void> {
    if (action.action === "stop") {
      return stopRollout(releases, action.release, author);
    }
    const seen = await this.#recall(releases, action.seen);
    if (action.action === "discard") {
      await releases.discard(seen);
    } else if (action.action === "publish") {
      const { comment, only, rolling } = action;
      const lost = await findLostFormats(
        releases,
        await releases.preview(seen, { only }),
        seen.values,
      );
      const problems = lost
        .filter((each) => isRejected(each, "used"))
        .map(({ message }) => message);
      if (problems.length > 0) {
        throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
      }
      await releases.publish(seen, { author, comment, only, rolling });
    } else {
      await releases.assign(seen, assignmentOf(seen, action), {
        author,
        comment: action.comment,
        rolling: action.rolling,
      });
    }
  }

  /** Returns the state that a page shows. */
  async #recall(releases: Releases, seen: string): Promise<ReleaseState> {
    const state = this.#states.get(releases.namespace, seen) ?? (await this.#read(releases));
    if (nameOf(state) !== seen) {
      throw new HttpError("DT_HTTP_CHANGED", "the page is out of date: reload it");
    }
    return state;
  }

  async #read(releases: Releases): Promise<ReleaseState> {
    const state = await releases.state();
    this.#states.add(releases.namespace, state);
    return state;
  }
}

/** Throws DT_KV_DENIED. */
function checkUse(user: Admitted, right: "read" | "write", { namespace }: Releases): void {
  if (!mayUse(user, right, namespace)) {
    user.acl.check(user.caller, right, `${ROOT}/${namespace}`);
  }
}

/** Takes a rolling release from all instances. Other canary releases remain. */
async function stopRollout(releases: Releases, release: number, author: string): Promise<void> {
  for (let left = STOP_RETRIES; ; left--) {
    const state = await releases.state();
    const { current } = state;
    if (current?.rollout?.state !== "running" || current.rollout.release !== release) {
      throw new HttpError("DT_HTTP_CHANGED", `release ${release} is no longer rolling out`);
    }
    const rules = current.rules.filter((rule) => rule.release !== release);
    const comment = `stopped release ${release} in wave ${current.rollout.wave}`;
    try {
      await releases.assign(state, { release: current.release, rules }, { author, comment });
      return;
    } catch (error) {
      // The next wave may have started meanwhile.
      if (left === 0 || !(error instanceof KvError && error.code === "DT_KV_RELEASE_CONFLICT")) {
        throw error;
      }
    }
  }
}

function assignmentOf({ current }: ReleaseState, proposal: Proposal): Assignment {
  return canaryAssignment(current ?? { release: 0, rules: [] }, proposal);
}

async function compare(
  releases: Releases,
  from: number,
  to: number,
  reveal: boolean,
): Promise<Difference[]> {
  const [before, after] = await Promise.all([valuesOf(releases, from), valuesOf(releases, to)]);
  const secrets = reveal ? [] : secretsOf(await releases.state());
  return withLines(showChanges(diffValues(before, after), secrets));
}

/** Compares the releases that instances outside a canary run. A key that is secret in either namespace is masked in both. */
async function compareLive(
  first: Releases,
  second: Releases,
  reveal: boolean,
): Promise<Difference[]> {
  const secrets: string[] = [];
  const read = async (releases: Releases): Promise<StoredValues> => {
    const state = await releases.state();
    const { current } = state;
    if (current === null) {
      throw new HttpError("DT_HTTP_NO_RELEASE", `${releases.namespace} has no release`);
    }
    secretsOf(state).forEach((key) => reveal || secrets.push(key));
    return valuesOf(releases, current.release);
  };
  const changes = diffBytes(await read(first), await read(second));
  return withLines(showChanges(changes, secrets));
}

/** Returns the running instances that a rule would select. */
async function findHits(releases: Releases, only: string): Promise<string[]> {
  const rules = [{ ...parseBody(CANARY_TARGET, Buffer.from(only)), release: 1 }];
  return (await releases.instances())
    .filter(isRead)
    .filter((instance) => resolveRelease(releases.namespace, { release: 0, rules }, instance) === 1)
    .map(({ id }) => id)
    .toSorted();
}
