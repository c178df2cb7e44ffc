import type { RaftGroup } from "../../src/node/raft-group.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";

/** What a `SimulationDriver` can do to the simulated members. @internal */
export interface SimulatedCluster<M> {
  readonly nodeIds: readonly number[];
  readonly random: SimRandom;
  /** The minimum election timeout. */
  readonly electionMs: number;
  /** Whether faults have ended. */
  isCalm(): boolean;
  /** Resolves after `ms` of virtual time. */
  sleep(ms: number): Promise<void>;
  /** The state machine of a member that is running, or null. */
  machineOf(nodeId: number): M | null;
  /** Runs `work` in a member's process. It is delayed while the process is paused, and dropped if it is down. */
  run(nodeId: number, work: (machine: M) => void): void;
  /** Stops a member as a server closes, and starts it again. A fault may turn the stop into a crash. */
  restart(nodeId: number): Promise<void>;
}

/** Replaces the load of a simulation, for a layer that needs the groups themselves, such as `dt/service`. @internal */
export interface SimulationDriver<M> {
  /** The next call of `create` or `open` is for this member. */
  onStart(nodeId: number): void;
  onOpened(machine: M, group: RaftGroup): void;
  onLeading(machine: M, term: number | null): void;
  /** Faults continue until it resolves. */
  play(cluster: SimulatedCluster<M>): Promise<void>;
  /** Whether every call has its response. */
  isIdle(): boolean;
  /** Whether this replica may stop. Its member is then restarted. */
  mayStop(machine: M): boolean;
}
