import { asError, errorCodeOf } from "@dt/codec/internal";
import type { Configuration, Member, Logger } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import {
  areSameNodes,
  hasMoved,
  nextMembers,
  nextWitness,
  sharesAddress,
  withAddresses,
} from "../metadata/next-members.ts";
import type { MetadataSource } from "./local-metadata.ts";
import type { ReconciledGroup } from "./reconciled-group.ts";

/** Passed as the witness of a membership change, this removes the current witness. */
const NO_WITNESS = 0;

interface MemberChangeParts {
  readonly nodeId: number;
  readonly source: MetadataSource;
  readonly logger: Logger;
  /** Called when a change has completed or was aborted. */
  readonly onChanged: (replica: ReconciledGroup) => void;
  /** Called when a change has failed. */
  readonly retryLater: () => void;
  readonly isClosed: () => boolean;
}

/** Moves the membership of the groups that this node leads toward the one in the cluster metadata. */
export class MemberChanges {
  readonly #parts: MemberChangeParts;

  constructor(parts: MemberChangeParts) {
    this.#parts = parts;
  }

  /** Takes the next step from the current voters to those in the cluster metadata. */
  advance(replica: ReconciledGroup, entry: GroupEntry): void {
    const { group, groupId } = replica;
    const { members, retiredWitness } = entry;
    const wanted = entry.witness ?? (retiredWitness === undefined ? undefined : NO_WITNESS);
    const witness = nextWitness(group?.configuration ?? {}, wanted);
    const next =
      group === null
        ? null
        : this.#nextReplicas(group.configuration, members, witness, replica.changeFailures);
    if (replica.change !== null && !areSameNodes(replica.change.wanted, members)) {
      // A node that is no longer wanted might never catch up.
      replica.change.abort.abort();
    }
    if (group === null || next === null || replica.change !== null) {
      replica.changeProblem = next === null ? null : replica.changeProblem;
      replica.changeFailures = next === null ? 0 : replica.changeFailures;
      return;
    }
    const change = async (): Promise<void> => {
      const abort = new AbortController();
      replica.change = { wanted: members, abort };
      replica.hasChangedMembers = true;
      try {
        const known = this.#addressesOf(group.configuration);
        const all = next.map(
          (id) =>
            known.find(({ nodeId }) => nodeId === id) ?? memberOf(this.#parts.source, groupId, id),
        );
        // A node that replaces a lost disk has the address of the old member, and is added after
        // that member is removed.
        const voters = all.filter((one) => !known.some((other) => sharesAddress(one, other)));
        // One change at a time: the witness is replaced after the replicas.
        const isThere = areSameNodes(replicasOf(group.configuration), members);
        const target = { voters, observers: [], ...(isThere ? { witness } : {}) };
        // An idle witness appears unresponsive, so raft would reject leaving one replica with it.
        // The leader contacts it when needed. `force` would also drop a stopped replica that has the only
        // complete copy, so the first attempt is not forced.
        const mayForce =
          !isThere && next.length === 1 && isReplicatedWithWitness(group.configuration);
        const options = { mayReturn: true, signal: abort.signal };
        await group
          .changeMembers(target, options)
          .catch((error: unknown) =>
            mayForce && errorCodeOf(error) === "DT_RAFT_VOTERS_SILENT"
              ? group.changeMembers(target, { ...options, force: true })
              : Promise.reject(error),
          );
        replica.changeFailures = 0;
        const ids = voters.map(({ nodeId }) => nodeId);
        this.#parts.logger.info({ groupId, voters: ids }, "group membership changed");
        this.#parts.onChanged(replica);
      } catch (cause) {
        if (abort.signal.aborted) {
          this.#parts.onChanged(replica);
          return;
        }
        const error = asError(cause);
        if (!this.#parts.isClosed() && error.message !== replica.changeProblem?.message) {
          this.#parts.logger.warn(
            { groupId, error, detail: String(error) },
            "group membership change failed",
          );
        }
        replica.changeProblem = error;
        replica.changeFailures++;
        this.#parts.retryLater();
      } finally {
        replica.change = null;
      }
    };
    void change();
  }

  /**
   * The next replicas, or null if nothing has to change. Returns the current replicas if one has a
   * new address, or if an observer that was to become a voter is no longer wanted.
   */
  #nextReplicas(
    configuration: Configuration,
    wanted: readonly number[],
    witness: number | undefined,
    failures: number,
  ): readonly number[] | null {
    const replicas = replicasOf(configuration);
    // Addresses change first, because a new replica may have the former address of another.
    if (this.#addressesOf(configuration).some((each) => hasMoved(each, configuration.members))) {
      return replicas;
    }
    const next = nextStepOf(configuration, wanted, witness, this.#parts.nodeId, failures);
    return next ?? (configuration.observers.length > 0 ? replicas : null);
  }

  /** A group's members at the addresses that the cluster has for them. */
  #addressesOf({ members }: Configuration): Member[] {
    const wanted = members.flatMap(({ nodeId }) => this.#parts.source.member(nodeId) ?? []);
    return withAddresses(members, wanted);
  }
}

/** Throws DT_SERVER_GROUP_INVALID for a node that is not in this cluster. */
export function memberOf(source: MetadataSource, groupId: number, nodeId: number): Member {
  const member = source.member(nodeId);
  if (member === null) {
    const problems = [`node ${nodeId} is not a member of the cluster`];
    throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems });
  }
  return member;
}

/** The next replicas of a group. Returns the current replicas if only the witness has to change. */
function nextStepOf(
  configuration: Configuration,
  members: readonly number[],
  witness: number | undefined,
  leaderId: number,
  failures: number,
): readonly number[] | null {
  const replicas = replicasOf(configuration);
  const { witnesses = [] } = configuration;
  const isOther =
    witness === NO_WITNESS
      ? witnesses.length > 0
      : witness !== undefined && !witnesses.includes(witness);
  return nextMembers(replicas, members, leaderId, failures) ?? (isOther ? replicas : null);
}

/** Several replicas and a witness. */
function isReplicatedWithWitness(configuration: Configuration): boolean {
  const { length } = replicasOf(configuration);
  return length > 1 && configuration.voters.length === length + 1;
}

/** The voters that store the log. */
export function replicasOf({ voters, witnesses = [] }: Configuration): readonly number[] {
  return voters.filter((id) => !witnesses.includes(id));
}
