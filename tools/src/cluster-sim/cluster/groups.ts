// The true state of the groups, read from the servers' memory. Checks compare the product's reports with it.
import { CONFIG_GROUP_ID, type GroupEntry } from "@dt/cluster";
import { type KvStateMachine } from "@dt/kv";
import type { GroupStatus } from "@dt/raft";
import { valuesIn } from "@dt/kv/internal";
import type { Machine } from "./machine.ts";

export const CONFIG = "config";
export const COORDINATOR = "consumers";

export interface Replica extends GroupStatus {
  readonly machine: Machine;
  readonly isIncomplete: boolean;
}

export interface Group {
  readonly groupId: number;
  /** The topic of a partition, and otherwise the kind. */
  readonly subject: string;
  /** Null for the config group. */
  readonly entry: GroupEntry | null;
  readonly replicas: readonly Replica[];
  readonly leader: Replica | undefined;
  /** The voters that store the log, in the newest configuration. */
  readonly voters: readonly number[];
  readonly hasWitness: boolean;
}

/** The running replicas on these machines, newest first. */
export function replicasOn(machines: readonly Machine[]): Replica[] {
  const read = (machine: Machine): Replica[] =>
    (machine.raft?.groups() ?? [])
      .filter(({ stopped }) => stopped === null)
      .map((group) => ({ ...group.status(), machine, isIncomplete: group.incomplete !== null }));
  return machines
    .flatMap((machine) => (machine.isUp && machine.process?.inspect(() => read(machine))) || [])
    .toSorted((a, b) => b.term - a.term || b.appliedIndex - a.appliedIndex);
}

/** The config group, followed by the groups that the newest cluster metadata wants. */
export function groupsOn(machines: readonly Machine[]): [Group, ...Group[]] {
  const all = Map.groupBy(replicasOn(machines), ({ groupId }) => groupId);
  const describe = (groupId: number, entry: GroupEntry | null): Group => {
    const replicas = all.get(groupId) ?? [];
    const leader = replicas.find(({ role }) => role === "leader");
    const { voters = [], witnesses = [] } = (leader ?? replicas[0])?.configuration ?? {};
    const subject = (entry?.["topic"] as string | undefined) ?? entry?.kind ?? CONFIG;
    return {
      groupId,
      subject,
      entry,
      replicas,
      leader,
      voters: voters.filter((id) => !witnesses.includes(id)),
      hasWitness: witnesses.length > 0,
    };
  };
  const config = describe(CONFIG_GROUP_ID, null);
  const { process, raft } = config.replicas[0]?.machine ?? {};
  const others = process?.inspect(() => {
    const state = raft?.group(CONFIG_GROUP_ID)?.stateMachine as unknown as KvStateMachine;
    return Array.from(valuesIn(state.directory, "groups"), (value) =>
      describe(
        Number(value.key.slice("groups/".length)),
        JSON.parse(value.copyValue().toString()) as GroupEntry,
      ),
    );
  });
  return [config, ...(others ?? []).filter(({ entry }) => entry?.state === "wanted")];
}

/** Whether a settled group has a quorum on these machines. A witness votes while the config group has one. */
export function hasQuorum(group: Group, config: Group, machines: readonly Machine[]): boolean {
  const up = ({ voters }: Group): number =>
    machines.filter(({ nodeId }) => voters.includes(nodeId)).length;
  const witness = Number(group.hasWitness && 2 * up(config) > config.voters.length);
  return 2 * (up(group) + witness) > group.voters.length + Number(group.hasWitness);
}
