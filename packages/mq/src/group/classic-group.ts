import { isDeepStrictEqual } from "node:util";
import { isReplaced } from "./member-id.ts";
import { subscribedTopics } from "./subscription.ts";

/**
 * A member of a group that uses Kafka's classic rebalance protocol. All members join, one becomes
 * the leader and computes the assignment, and the others receive it. The assignment is opaque to
 * the coordinator. Every membership change makes all members rejoin, except the restart of a static member.
 */

export interface ClassicMember {
  readonly memberId: string;
  /** Empty for a dynamic member. */
  readonly instanceId: string;
  /** The fenced member that previously held the instance id. Set by the group. */
  readonly replacedId?: string | undefined;
  readonly clientId: string;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** The supported protocols in order of preference: name and base64 metadata. */
  readonly protocols: readonly (readonly [string, string])[];
}

/** A completed generation, as stored in the log. */
export interface ClassicGeneration {
  readonly generation: number;
  readonly protocolType: string;
  readonly protocol: string;
  readonly leaderId: string;
  readonly members: readonly (ClassicMember & { readonly assignment: string })[];
  /** When the coordinator stored it. Absent in the entries of 0.6.0. */
  readonly storedMs?: number;
}

/** Error codes of the Kafka protocol. */
export const ClassicError = {
  none: 0,
  notCoordinator: 16,
  illegalGeneration: 22,
  inconsistentProtocol: 23,
  unknownMember: 25,
  rebalancing: 27,
  memberIdRequired: 79,
  groupTooLarge: 81,
  fencedInstance: 82,
} as const;
export type ClassicError = (typeof ClassicError)[keyof typeof ClassicError];

export interface JoinResponse {
  readonly error: ClassicError;
  readonly generation: number;
  readonly protocolType: string;
  readonly protocol: string;
  readonly leaderId: string;
  readonly memberId: string;
  /** For the leader only: all members, with their metadata for the selected protocol. */
  readonly members: readonly (readonly [memberId: string, instanceId: string, metadata: string])[];
  /** The previous id of a static leader that has restarted. The assignment stands, so it must not compute one. */
  readonly replacedLeaderId?: string;
}

export interface SyncResponse {
  readonly error: ClassicError;
  readonly protocolType: string;
  readonly protocol: string;
  readonly assignment: string;
}

export interface ClassicHost {
  nowMs(): number;
  /**
   * Writes a generation to the log. `then` is called once it is applied, and `fail` if the write fails.
   */
  store(generation: ClassicGeneration, then: () => void, fail: (isTooLarge: boolean) => void): void;
}

interface Present {
  member: ClassicMember;
  lastSeenMs: number;
  assignment: string;
  join: ((response: JoinResponse) => void) | null;
  sync: ((response: SyncResponse) => void) | null;
}

/** How long the first rebalance of an empty group waits for more members. */
const GATHER_MS = 300;
/** The leader receives the metadata of all members in one response, which must fit into an rpc frame. */
const MAX_GROUP_BYTES = 12 << 20;
/** The size of a member, apart from its protocols. */
const MEMBER_BYTES = 1024;

function sizeOf({ protocols }: ClassicMember): number {
  return protocols.reduce(
    (sum, [name, metadata]) => sum + name.length + metadata.length,
    MEMBER_BYTES,
  );
}

export class ClassicGroup {
  readonly #host: ClassicHost;
  readonly #members = new Map<string, Present>();
  /** The member id of each instance id. */
  readonly #instances = new Map<string, string>();
  /** The number of members that support each protocol. */
  readonly #supporters = new Map<string, number>();
  /** The members that have not joined the current rebalance yet. */
  #absent = new Set<string>();
  /** The size of all members. */
  #bytes = 0;
  #phase: "stable" | "joining" | "sharing" = "stable";
  #generation: number;
  #protocolType: string;
  #protocol: string;
  #leaderId: string;
  #joinUntilMs = 0;
  #syncUntilMs = 0;

  /** Resumes from the stored generation. Every member gets a full session timeout. */
  constructor(host: ClassicHost, stored: ClassicGeneration | null) {
    this.#host = host;
    this.#generation = stored?.generation ?? 0;
    this.#protocolType = stored?.protocolType ?? "";
    this.#protocol = stored?.protocol ?? "";
    this.#leaderId = stored?.leaderId ?? "";
    for (const { assignment, ...member } of stored?.members ?? []) {
      const lastSeenMs = host.nowMs();
      this.#set({ member, lastSeenMs, assignment, join: null, sync: null });
    }
  }

  get isEmpty(): boolean {
    return this.#members.size === 0;
  }

  /** True until a member joins for the first time. */
  get isUnused(): boolean {
    return this.isEmpty && this.#generation === 0;
  }

  /** The state name that Kafka's tools use. */
  get state(): string {
    const busy = this.#phase === "joining" ? "PreparingRebalance" : "CompletingRebalance";
    if (this.isEmpty) {
      return "Empty";
    }
    return this.#phase === "stable" ? "Stable" : busy;
  }

  /** `respond` is called when all members have joined or the rebalance has timed out. */
  join(
    member: ClassicMember,
    protocolType: string,
    isKnown: boolean,
    respond: (response: JoinResponse) => void,
  ): void {
    const { memberId, instanceId } = member;
    const before = this.#members.get(memberId);
    if (before === undefined && !isKnown) {
      respond({ ...this.#rejection(this.#errorOf(memberId, -1)), memberId });
      return;
    }
    const isOther = !this.isEmpty && protocolType !== this.#protocolType;
    if (member.protocols.length === 0 || isOther || !this.#isShared(member)) {
      respond({ ...this.#rejection(ClassicError.inconsistentProtocol), memberId });
      return;
    }
    const holder = this.#members.get(this.#instances.get(instanceId) ?? memberId);
    let bytes = this.#bytes + sizeOf(member);
    for (const replaced of new Set([before, holder])) {
      bytes -= replaced === undefined ? 0 : sizeOf(replaced.member);
    }
    if (bytes > MAX_GROUP_BYTES) {
      respond({ ...this.#rejection(ClassicError.groupTooLarge), memberId });
      return;
    }
    if (before !== undefined && this.#isRetry(before, member)) {
      before.lastSeenMs = this.#host.nowMs();
      respond(this.#joinResponse(memberId));
      return;
    }
    const replacedId = this.#replace(instanceId, memberId) ?? before?.member.replacedId;
    this.#rejectWaiting(memberId, ClassicError.rebalancing);
    this.#protocolType = protocolType;
    const wasEmpty = this.isEmpty;
    const lastSeenMs = this.#host.nowMs();
    const present: Present = {
      member: replacedId === undefined ? member : { ...member, replacedId },
      lastSeenMs,
      assignment: "",
      join: respond,
      sync: null,
    };
    this.#set(present);
    if (before === undefined && holder !== undefined && this.#canResume(holder.member, member)) {
      this.#resume(holder, present);
      return;
    }
    this.#rebalance(wasEmpty ? GATHER_MS : null);
    this.#absent.delete(memberId);
    this.#completeIfDue();
  }

  /** Whether a join changes nothing. The leader of a stable group rejoins to request a rebalance. */
  #isRetry({ member: before, join }: Present, { memberId, protocols }: ClassicMember): boolean {
    const isFollowing = this.#phase === "stable" && memberId !== this.#leaderId;
    return (
      join === null &&
      (isFollowing || this.#phase === "sharing") &&
      isDeepStrictEqual(before.protocols, protocols)
    );
  }

  /** Whether the assignment of a static member is still valid after its restart. */
  #canResume(before: ClassicMember, member: ClassicMember): boolean {
    const topicsOf = (each: ClassicMember): ReadonlySet<string> =>
      new Set(subscribedTopics(this.#protocolType, each));
    return (
      this.#phase === "stable" &&
      this.#choose() === this.#protocol &&
      isDeepStrictEqual(topicsOf(before), topicsOf(member))
    );
  }

  /** Keeps the generation. The response waits for the log, which decides whose commits are accepted. */
  #resume({ member: before, assignment }: Present, present: Present): void {
    const { memberId } = present.member;
    const wasLeader = before.memberId === this.#leaderId;
    present.assignment = assignment;
    this.#leaderId = wasLeader ? memberId : this.#leaderId;
    const isWaiting = (): boolean => this.#phase === "stable" && present.join !== null;
    const succeed = (): void => {
      if (isWaiting()) {
        this.#admit(present, wasLeader ? { replacedLeaderId: before.memberId } : {});
      }
    };
    this.#host.store(this.#toStored(), succeed, () => {
      if (isWaiting()) {
        this.#rebalance(null);
      }
    });
  }

  sync(
    memberId: string,
    generation: number,
    assignments: readonly (readonly [string, string])[],
    respond: (response: SyncResponse) => void,
  ): void {
    const present = this.#members.get(memberId);
    const error = this.#errorOf(memberId, generation);
    if (present === undefined || error !== ClassicError.none || this.#phase === "joining") {
      respond(
        this.#syncResponse(error === ClassicError.none ? ClassicError.rebalancing : error, ""),
      );
      return;
    }
    present.lastSeenMs = this.#host.nowMs();
    if (this.#phase === "stable") {
      respond(this.#syncResponse(ClassicError.none, present.assignment));
      return;
    }
    present.sync?.(this.#syncResponse(ClassicError.rebalancing, ""));
    present.sync = respond;
    if (memberId === this.#leaderId) {
      this.#share(new Map(assignments));
    }
  }

  heartbeat(memberId: string, generation: number): ClassicError {
    const error = this.#errorOf(memberId, generation);
    const present = this.#members.get(memberId);
    if (present !== undefined && error === ClassicError.none) {
      present.lastSeenMs = this.#host.nowMs();
    }
    return error === ClassicError.none && this.#phase === "joining"
      ? ClassicError.rebalancing
      : error;
  }

  /**
   * Removes a member by member id or instance id. If the group becomes empty, `respond` is called
   * once that is in the log, so that the group can then be deleted.
   */
  leave(memberId: string, instanceId: string, respond: (error: ClassicError) => void): void {
    const id = memberId === "" ? this.#instances.get(instanceId) : memberId;
    if ((this.#instances.get(instanceId) ?? id) !== id) {
      respond(ClassicError.fencedInstance);
      return;
    }
    if (id === undefined || !this.#members.has(id)) {
      respond(ClassicError.unknownMember);
      return;
    }
    this.#remove(id, () => respond(ClassicError.none));
  }

  /** Evicts expired members and completes a rebalance that is ready or has timed out. */
  tick(): void {
    const nowMs = this.#host.nowMs();
    for (const [id, { member, lastSeenMs, join, sync }] of this.#members) {
      // A leader that only sends heartbeats would keep the others waiting.
      const isLate =
        this.#phase === "sharing" && id === this.#leaderId && nowMs > this.#syncUntilMs;
      // A member that is waiting for a response cannot send heartbeats.
      if (
        join === null &&
        sync === null &&
        (isLate || nowMs - lastSeenMs > member.sessionTimeoutMs)
      ) {
        this.#remove(id);
      }
    }
    this.#completeIfDue();
  }

  #completeIfDue(): void {
    if (this.#phase !== "joining") {
      return;
    }
    const isComplete = this.#absent.size === 0;
    const isGathering = this.#generation === 0 || this.#leaderId === "";
    if ((isComplete && !isGathering) || this.#host.nowMs() >= this.#joinUntilMs) {
      this.#complete();
    }
  }

  /** Called when leadership changes. Waiting members must rejoin. librdkafka reports `rebalancing` to the application if a join gets it. */
  end(): void {
    for (const id of this.#members.keys()) {
      this.#rejectWaiting(id, ClassicError.rebalancing, ClassicError.notCoordinator);
    }
  }

  describe(): readonly (ClassicMember & { readonly assignment: string })[] {
    return Array.from(this.#members.values(), ({ member, assignment }) => ({
      ...member,
      assignment,
    }));
  }

  get protocolType(): string {
    return this.#protocolType;
  }

  get protocol(): string {
    return this.#protocol;
  }

  #errorOf(memberId: string, generation: number): ClassicError {
    if (!this.#members.has(memberId)) {
      const others = Array.from(this.#members.values(), ({ member }) => member);
      return isReplaced(memberId, others)
        ? ClassicError.fencedInstance
        : ClassicError.unknownMember;
    }
    return generation === this.#generation ? ClassicError.none : ClassicError.illegalGeneration;
  }

  /** Whether the member supports a protocol that all other members support. */
  #isShared({ memberId, protocols }: ClassicMember): boolean {
    const before = this.#members.get(memberId)?.member;
    const own = new Set(before?.protocols.map(([name]) => name));
    const otherCount = this.#members.size - Number(before !== undefined);
    return protocols.some(
      ([name]) => (this.#supporters.get(name) ?? 0) - Number(own.has(name)) === otherCount,
    );
  }

  /** A returning static member replaces its previous incarnation. Returns the replaced member id. */
  #replace(instanceId: string, memberId: string): string | undefined {
    const id = this.#instances.get(instanceId);
    if (id === undefined || id === memberId) {
      return undefined;
    }
    this.#rejectWaiting(id, ClassicError.fencedInstance);
    this.#delete(id);
    return id;
  }

  /** Adds or updates a member. */
  #set(present: Present): void {
    const { member } = present;
    this.#count(this.#members.get(member.memberId)?.member, -1);
    this.#count(member, 1);
    this.#members.set(member.memberId, present);
  }

  #delete(id: string): void {
    this.#count(this.#members.get(id)?.member, -1);
    this.#members.delete(id);
    this.#absent.delete(id);
  }

  /** Adds a member to the totals or subtracts it, so that a join does not visit the other members. */
  #count(member: ClassicMember | undefined, step: 1 | -1): void {
    if (member === undefined) {
      return;
    }
    this.#bytes += step * sizeOf(member);
    for (const name of new Set(member.protocols.map(([each]) => each))) {
      const count = (this.#supporters.get(name) ?? 0) + step;
      if (count === 0) {
        this.#supporters.delete(name);
      } else {
        this.#supporters.set(name, count);
      }
    }
    if (step < 0) {
      this.#instances.delete(member.instanceId);
    } else if (member.instanceId !== "") {
      this.#instances.set(member.instanceId, member.memberId);
    }
  }

  #rejectWaiting(id: string, error: ClassicError, joinError: ClassicError = error): void {
    const present = this.#members.get(id);
    if (present !== undefined) {
      const { join, sync } = present;
      present.join = null;
      present.sync = null;
      join?.({ ...this.#rejection(joinError), memberId: id });
      sync?.(this.#syncResponse(error, ""));
    }
  }

  #remove(id: string, then: () => void = () => {}): void {
    this.#rejectWaiting(id, ClassicError.unknownMember);
    this.#delete(id);
    if (this.isEmpty) {
      this.#leaderId = "";
      this.#generation++;
      this.#phase = "stable";
      // The member has left even if the write fails. Its stored session then expires under the next leader.
      this.#host.store(this.#toStored(), then, then);
    } else {
      this.#rebalance(null);
      then();
    }
  }

  #rebalance(gatherMs: number | null): void {
    if (this.#phase === "sharing") {
      for (const present of this.#members.values()) {
        this.#endSync(present, ClassicError.rebalancing, "");
      }
    }
    if (this.#phase !== "joining") {
      this.#phase = "joining";
      this.#absent = new Set(
        [...this.#members].filter(([, { join }]) => join === null).map(([id]) => id),
      );
      this.#joinUntilMs = this.#host.nowMs() + (gatherMs ?? this.#longest("rebalanceTimeoutMs"));
    }
  }

  #longest(timeout: "rebalanceTimeoutMs" | "sessionTimeoutMs"): number {
    return Math.max(...Array.from(this.#members.values(), ({ member }) => member[timeout]));
  }

  /** A static member that has not rejoined stays until its session expires. */
  #complete(): void {
    const joined: string[] = [];
    for (const [id, { member, join }] of this.#members) {
      if (join !== null) {
        joined.push(id);
      } else if (member.instanceId === "") {
        this.#delete(id);
      }
    }
    const [first] = joined;
    if (first === undefined) {
      if (this.isEmpty) {
        this.#remove("");
      }
      return;
    }
    this.#generation++;
    this.#phase = "sharing";
    this.#syncUntilMs =
      this.#host.nowMs() +
      Math.max(this.#longest("rebalanceTimeoutMs"), this.#longest("sessionTimeoutMs"));
    this.#leaderId = joined.includes(this.#leaderId) ? this.#leaderId : first;
    this.#protocol = this.#choose();
    this.#members.forEach((present) => this.#admit(present));
  }

  /** Responds to a waiting join. The member's session starts again, because it could send no heartbeats. */
  #admit(present: Present, more: Partial<JoinResponse> = {}): void {
    const { join, member } = present;
    if (join !== null) {
      present.join = null;
      present.lastSeenMs = this.#host.nowMs();
      join({ ...this.#joinResponse(member.memberId), ...more });
    }
  }

  /** Like `#admit`, for a waiting sync. */
  #endSync(present: Present, error: ClassicError, assignment: string): void {
    const { sync } = present;
    if (sync !== null) {
      present.sync = null;
      present.lastSeenMs = this.#host.nowMs();
      sync(this.#syncResponse(error, assignment));
    }
  }

  #joinResponse(memberId: string): JoinResponse {
    const listed = memberId === this.#leaderId ? [...this.#members.values()] : [];
    const members = listed.map(({ member }) => {
      const metadata = member.protocols.find(([name]) => name === this.#protocol)?.[1] ?? "";
      return [member.memberId, member.instanceId, metadata] as const;
    });
    return { ...this.#rejection(ClassicError.none), memberId, members };
  }

  /** Each member votes for its preferred protocol among those that all support. The current protocol wins a tie. */
  #choose(): string {
    const votes = new Map([[this.#protocol, 0]]);
    for (const { member } of this.#members.values()) {
      const [name = ""] =
        member.protocols.find(([each]) => this.#supporters.get(each) === this.#members.size) ?? [];
      votes.set(name, (votes.get(name) ?? 0) + 1);
    }
    return [...votes].reduce((best, each) => (each[1] > best[1] ? each : best))[0];
  }

  #share(assignments: ReadonlyMap<string, string>): void {
    for (const [id, present] of this.#members) {
      present.assignment = assignments.get(id) ?? "";
    }
    const generation = this.#generation;
    const isCurrent = (): boolean => this.#generation === generation && this.#phase === "sharing";
    const succeed = (): void => {
      if (isCurrent()) {
        this.#phase = "stable";
        for (const present of this.#members.values()) {
          this.#endSync(present, ClassicError.none, present.assignment);
        }
      }
    };
    this.#host.store(this.#toStored(), succeed, (isTooLarge) => {
      if (isCurrent()) {
        for (const id of isTooLarge ? this.#members.keys() : []) {
          this.#rejectWaiting(id, ClassicError.groupTooLarge);
        }
        this.#rebalance(null);
      }
    });
  }

  #toStored(): ClassicGeneration {
    return {
      generation: this.#generation,
      protocolType: this.#protocolType,
      protocol: this.#protocol,
      leaderId: this.#leaderId,
      members: this.describe(),
    };
  }

  #rejection(error: ClassicError): Omit<JoinResponse, "memberId"> {
    return {
      error,
      generation: error === ClassicError.none ? this.#generation : -1,
      protocolType: this.#protocolType,
      protocol: this.#protocol,
      leaderId: this.#leaderId,
      members: [],
    };
  }

  #syncResponse(error: ClassicError, assignment: string): SyncResponse {
    return { error, protocolType: this.#protocolType, protocol: this.#protocol, assignment };
  }
}
