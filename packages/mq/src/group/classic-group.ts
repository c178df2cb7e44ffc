/**
 * Consumer groups whose members share out the partitions among themselves, as clients of Kafka do: everybody joins, one of them
 * is the leader and says who gets what, and the others hear it. The assignment is opaque here. A member that comes or goes has
 * all of them join again.
 */

export interface ClassicMember {
  readonly memberId: string;
  /** Empty for none. */
  readonly instanceId: string;
  /** Who had that name before, and is out since; set by the group. */
  readonly replacedId?: string | undefined;
  readonly clientId: string;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** What it can do, what it likes best first: name and metadata, in base64. */
  readonly protocols: readonly (readonly [string, string])[];
}

/** A generation that its leader has shared out, as the log has it. */
export interface ClassicGeneration {
  readonly generation: number;
  readonly protocolType: string;
  readonly protocol: string;
  readonly leaderId: string;
  readonly members: readonly (ClassicMember & { readonly assignment: string })[];
}

/** The numbers are those of Kafka's protocol. */
export const ClassicError = {
  none: 0,
  illegalGeneration: 22,
  inconsistentProtocol: 23,
  unknownMember: 25,
  rebalancing: 27,
  memberIdRequired: 79,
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
  /** For the leader: everybody, with the metadata of the protocol. */
  readonly members: readonly (readonly [memberId: string, instanceId: string, metadata: string])[];
}

export interface SyncResponse {
  readonly error: ClassicError;
  readonly protocolType: string;
  readonly protocol: string;
  readonly assignment: string;
}

export interface ClassicHost {
  nowMs(): number;
  /** Puts a generation into the log; `then` is called when it is there, and not when this node leads no more. */
  store(generation: ClassicGeneration, then: () => void): void;
}

interface Present {
  member: ClassicMember;
  heardMs: number;
  assignment: string;
  join: ((answer: JoinResponse) => void) | null;
  sync: ((answer: SyncResponse) => void) | null;
}

/** Time in which others may come as well, before the first generation of a group that was empty. */
const GATHER_MS = 300;

export class ClassicGroup {
  readonly #host: ClassicHost;
  readonly #members = new Map<string, Present>();
  #phase: "stable" | "joining" | "sharing" = "stable";
  #generation: number;
  #protocolType: string;
  #protocol: string;
  #leaderId: string;
  #joinUntilMs = 0;

  /** Goes on with what the log has; every member gets its whole time. */
  constructor(host: ClassicHost, stored: ClassicGeneration | null) {
    this.#host = host;
    this.#generation = stored?.generation ?? 0;
    this.#protocolType = stored?.protocolType ?? "";
    this.#protocol = stored?.protocol ?? "";
    this.#leaderId = stored?.leaderId ?? "";
    for (const { assignment, ...member } of stored?.members ?? []) {
      const heardMs = host.nowMs();
      this.#members.set(member.memberId, { member, heardMs, assignment, join: null, sync: null });
    }
  }

  get isEmpty(): boolean {
    return this.#members.size === 0;
  }

  /** As Kafka's tools name it. */
  get state(): string {
    const busy = this.#phase === "joining" ? "PreparingRebalance" : "CompletingRebalance";
    return this.isEmpty ? "Empty" : this.#phase === "stable" ? "Stable" : busy;
  }

  /** `answer` is called when all members have joined, or their time is over. */
  join(
    member: ClassicMember,
    protocolType: string,
    isKnown: boolean,
    answer: (answer: JoinResponse) => void,
  ): void {
    const { memberId, instanceId } = member;
    const before = this.#members.get(memberId);
    if (before === undefined && !isKnown) {
      answer({ ...this.#rejection(this.#errorOf(memberId, -1)), memberId });
      return;
    }
    const isOther = !this.isEmpty && protocolType !== this.#protocolType;
    if (member.protocols.length === 0 || isOther || !this.#isShared(member)) {
      answer({ ...this.#rejection(ClassicError.inconsistentProtocol), memberId });
      return;
    }
    const replacedId =
      (instanceId === "" ? undefined : this.#replace(instanceId, memberId)) ??
      before?.member.replacedId;
    before?.join?.({ ...this.#rejection(ClassicError.rebalancing), memberId });
    this.#protocolType = protocolType;
    const wasEmpty = this.isEmpty;
    const heardMs = this.#host.nowMs();
    this.#members.set(memberId, {
      member: replacedId === undefined ? member : { ...member, replacedId },
      heardMs,
      assignment: "",
      join: answer,
      sync: null,
    });
    this.#rebalance(wasEmpty ? GATHER_MS : null);
    this.look();
  }

  sync(
    memberId: string,
    generation: number,
    assignments: readonly (readonly [string, string])[],
    answer: (answer: SyncResponse) => void,
  ): void {
    const present = this.#members.get(memberId);
    const error = this.#errorOf(memberId, generation);
    if (present === undefined || error !== ClassicError.none || this.#phase === "joining") {
      answer(
        this.#syncResponse(error === ClassicError.none ? ClassicError.rebalancing : error, ""),
      );
      return;
    }
    present.heardMs = this.#host.nowMs();
    if (this.#phase === "stable") {
      answer(this.#syncResponse(ClassicError.none, present.assignment));
      return;
    }
    present.sync = answer;
    if (memberId === this.#leaderId) {
      this.#share(new Map(assignments));
    }
  }

  heartbeat(memberId: string, generation: number): ClassicError {
    const error = this.#errorOf(memberId, generation);
    const present = this.#members.get(memberId);
    if (present !== undefined && error === ClassicError.none) {
      present.heardMs = this.#host.nowMs();
    }
    return error === ClassicError.none && this.#phase === "joining"
      ? ClassicError.rebalancing
      : error;
  }

  /** Named by its id, or by its instance. `answer` is called when the log knows that a group is empty: it may be deleted then. */
  leave(memberId: string, instanceId: string, answer: (error: ClassicError) => void): void {
    const id =
      memberId === ""
        ? [...this.#members.values()].find(({ member }) => member.instanceId === instanceId)?.member
            .memberId
        : memberId;
    if (id === undefined || !this.#members.has(id)) {
      answer(ClassicError.unknownMember);
      return;
    }
    this.#remove(id, () => answer(ClassicError.none));
  }

  /** Time passes: members that are silent are out, and those that are there go on without the others. */
  look(): void {
    const nowMs = this.#host.nowMs();
    for (const [id, { member, heardMs, join, sync }] of this.#members) {
      // Whoever waits for an answer cannot say anything.
      if (join === null && sync === null && nowMs - heardMs > member.sessionTimeoutMs) {
        this.#remove(id);
      }
    }
    if (this.#phase !== "joining") {
      return;
    }
    const isComplete = [...this.#members.values()].every(({ join }) => join !== null);
    const isGathering = this.#generation === 0 || this.#leaderId === "";
    if ((isComplete && !isGathering) || nowMs >= this.#joinUntilMs) {
      this.#complete();
    }
  }

  /** This node leads no more, or anew: whoever waits joins again. */
  end(): void {
    for (const id of this.#members.keys()) {
      this.#rejectWaiting(id, ClassicError.rebalancing);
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
      const others = [...this.#members.values()];
      return others.some(({ member }) => member.replacedId === memberId)
        ? ClassicError.fencedInstance
        : ClassicError.unknownMember;
    }
    return generation === this.#generation ? ClassicError.none : ClassicError.illegalGeneration;
  }

  /** Everybody else can do one of the same things. */
  #isShared({ memberId, protocols }: ClassicMember): boolean {
    const others = [...this.#members.values()].filter(({ member }) => member.memberId !== memberId);
    return protocols.some(([name]) =>
      others.every(({ member }) => member.protocols.some(([each]) => each === name)),
    );
  }

  /** One that comes back under its name takes the place of the one before, whose id is returned. */
  #replace(instanceId: string, memberId: string): string | undefined {
    for (const [id, { member }] of this.#members) {
      if (member.instanceId === instanceId && id !== memberId) {
        this.#rejectWaiting(id, ClassicError.fencedInstance);
        this.#members.delete(id);
        return id;
      }
    }
    return undefined;
  }

  #rejectWaiting(id: string, error: ClassicError): void {
    const present = this.#members.get(id);
    if (present !== undefined) {
      const { join, sync } = present;
      present.join = null;
      present.sync = null;
      join?.({ ...this.#rejection(error), memberId: id });
      sync?.(this.#syncResponse(error, ""));
    }
  }

  #remove(id: string, then: () => void = () => {}): void {
    this.#rejectWaiting(id, ClassicError.unknownMember);
    this.#members.delete(id);
    if (this.isEmpty) {
      this.#leaderId = "";
      this.#generation++;
      this.#phase = "stable";
      this.#host.store(this.#toStored(), then);
    } else {
      this.#rebalance(null);
      then();
    }
  }

  #rebalance(gatherMs: number | null): void {
    if (this.#phase === "sharing") {
      for (const present of this.#members.values()) {
        present.sync?.(this.#syncResponse(ClassicError.rebalancing, ""));
        present.sync = null;
      }
    }
    if (this.#phase !== "joining") {
      this.#phase = "joining";
      const timeouts = Array.from(
        this.#members.values(),
        ({ member }) => member.rebalanceTimeoutMs,
      );
      this.#joinUntilMs = this.#host.nowMs() + (gatherMs ?? Math.max(...timeouts));
    }
  }

  #complete(): void {
    for (const [id, { join }] of this.#members) {
      if (join === null) {
        this.#members.delete(id);
      }
    }
    const [first] = this.#members.keys();
    if (first === undefined) {
      this.#remove("");
      return;
    }
    this.#generation++;
    this.#phase = "sharing";
    this.#leaderId = this.#members.has(this.#leaderId) ? this.#leaderId : first;
    this.#protocol = this.#choose();
    const members = Array.from(this.#members.values(), ({ member }) => {
      const metadata = member.protocols.find(([name]) => name === this.#protocol)?.[1] ?? "";
      return [member.memberId, member.instanceId, metadata] as const;
    });
    for (const [memberId, present] of this.#members) {
      present.heardMs = this.#host.nowMs();
      present.join?.({
        ...this.#rejection(ClassicError.none),
        memberId,
        members: memberId === this.#leaderId ? members : [],
      });
      present.join = null;
    }
  }

  /** What everybody can do, and the first member likes best. */
  #choose(): string {
    const all = Array.from(this.#members.values(), ({ member }) => member.protocols);
    const isCommon = (name: string): boolean =>
      all.every((protocols) => protocols.some(([each]) => each === name));
    return all[0]?.find(([name]) => isCommon(name))?.[0] ?? "";
  }

  #share(assignments: ReadonlyMap<string, string>): void {
    for (const [id, present] of this.#members) {
      present.assignment = assignments.get(id) ?? "";
    }
    const generation = this.#generation;
    this.#host.store(this.#toStored(), () => {
      if (this.#generation !== generation || this.#phase !== "sharing") {
        return;
      }
      this.#phase = "stable";
      for (const present of this.#members.values()) {
        present.sync?.(this.#syncResponse(ClassicError.none, present.assignment));
        present.sync = null;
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
