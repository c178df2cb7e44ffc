import { randomUUID } from "node:crypto";
import {
  ClassicError,
  ClassicGroup,
  type ClassicGeneration,
  type ClassicMember,
} from "./classic-group.ts";
import type { ClassicResponse, ClassicRequest } from "./classic-requests.ts";
import { staticMemberId } from "./member-id.ts";

export interface ClassicHandlerHost {
  /** The generation stored in the log. */
  stored(group: string): ClassicGeneration | null;
  /** Whether the group has members that use server-side assignment. */
  isOfOthers(group: string): boolean;
  store(
    group: string,
    generation: ClassicGeneration,
    then: () => void,
    fail: (isTooLarge: boolean) => void,
  ): void;
}

/** How long a new member has to rejoin with the id it was issued. */
const ID_MS = 60_000;
/** Beyond this many issued ids, the oldest expire early. */
const MAX_IDS = 100_000;
const NOTHING = { generation: -1, protocolType: "", protocol: "", leaderId: "", members: [] };

/** Manages the classic groups of a coordinator while it is the leader. */
export class ClassicHandler {
  readonly #host: ClassicHandlerHost;
  readonly #groups = new Map<string, ClassicGroup>();
  /** The ids issued to new members, with the time of issue. */
  readonly #givenMs = new Map<string, number>();

  constructor(host: ClassicHandlerHost) {
    this.#host = host;
  }

  clear(): void {
    this.#groups.forEach((group) => group.end());
    this.#groups.clear();
    this.#givenMs.clear();
  }

  find(group: string): ClassicGroup | null {
    const known = this.#groups.get(group);
    if (known !== undefined) {
      return known;
    }
    const stored = this.#host.stored(group);
    return stored === null ? null : this.#open(group);
  }

  /** Includes members that are still joining. */
  hasMembers(group: string): boolean {
    return this.find(group)?.isEmpty === false;
  }

  /**
   * Drops a group that is empty or was taken over by the other protocol. Waiting members rejoin and
   * then receive the error.
   */
  forget(group: string): void {
    this.#groups.get(group)?.end();
    this.#groups.delete(group);
  }

  handle(request: ClassicRequest, respond: (response: ClassicResponse) => void): void {
    if (request.ask === "join") {
      this.#join(request, respond);
      return;
    }
    const group = this.find(request.group);
    if (group === null) {
      respond({ error: ClassicError.unknownMember });
    } else if (request.ask === "sync") {
      group.sync(request.memberId, request.generation, request.assignments, respond);
    } else if (request.ask === "heartbeat") {
      respond({ error: group.heartbeat(request.memberId, request.generation) });
    } else {
      group.leave(request.memberId, request.instanceId, (error) => respond({ error }));
    }
  }

  tick(): void {
    const nowMs = performance.now();
    for (const [name, group] of this.#groups) {
      group.tick();
      if (group.isUnused) {
        this.#groups.delete(name);
      }
    }
    for (const [id, givenMs] of this.#givenMs) {
      if (nowMs - givenMs <= ID_MS && this.#givenMs.size <= MAX_IDS) {
        break;
      }
      this.#givenMs.delete(id);
    }
  }

  #join(
    { group: name, member, protocolType, needsId }: ClassicRequest & { readonly ask: "join" },
    respond: (response: ClassicResponse) => void,
  ): void {
    if (this.#host.isOfOthers(name)) {
      respond({ error: ClassicError.inconsistentProtocol, memberId: member.memberId, ...NOTHING });
      return;
    }
    const group = this.find(name) ?? this.#open(name);
    const isNew = member.memberId === "";
    const memberId = isNew ? newMemberId(member) : member.memberId;
    if (isNew && needsId && member.instanceId === "") {
      this.#givenMs.set(memberId, performance.now());
      respond({ error: ClassicError.memberIdRequired, memberId, ...NOTHING });
      return;
    }
    const isKnown = isNew || this.#givenMs.delete(memberId);
    group.join({ ...member, memberId }, protocolType, isKnown, respond);
  }

  #open(name: string): ClassicGroup {
    const group = new ClassicGroup(
      {
        nowMs: () => performance.now(),
        store: (generation, then, fail) => this.#host.store(name, generation, then, fail),
      },
      this.#host.stored(name),
    );
    this.#groups.set(name, group);
    return group;
  }
}

function newMemberId({ instanceId, clientId }: ClassicMember): string {
  return instanceId === "" ? `${clientId || "member"}-${randomUUID()}` : staticMemberId(instanceId);
}
