import { campaign, changeMembers, endOutOfReach, transferLeadership } from "./admin-faults.ts";
import { burst } from "./bursts.ts";
import { failSync, flipBit, misdirect } from "./disk-faults.ts";
import {
  bridge,
  clog,
  cutOneLink,
  haunt,
  isolate,
  lag,
  spoilLink,
  split,
  strand,
} from "./link-faults.ts";
import {
  delayReplies,
  driftApart,
  echoOldTerm,
  forget,
  stretchLease,
  suspendLeader,
  usurp,
} from "./lease-faults.ts";
import type { FaultContext } from "./fault-context.ts";
import {
  ambush,
  changeRate,
  crash,
  crashAll,
  flip,
  freezeTicks,
  jumpWall,
  pause,
  slowDisk,
  slowLeaderDisk,
  stop,
  suspend,
} from "./node-faults.ts";
import { removeHolders, removeLog } from "./removal-faults.ts";
import type { Focus } from "../run-profile.ts";
import { changeReplicas, loseReplica } from "./replica-faults.ts";
import { rollBack } from "./rollback-faults.ts";
import { restartQuiescent } from "./quiescence-faults.ts";
import { wipe, wipeHolders } from "./wipe-faults.ts";
import { changeSides, cutStore, spoilStore } from "./witness-faults.ts";

/** Injects a fault now and schedules its end. */
export type Fault = (nemesis: FaultContext) => void;

/** The faults that occur in every run. */
export const OCCASIONAL_FAULTS: readonly Fault[] = [
  split,
  isolate,
  bridge,
  cutOneLink,
  spoilLink,
  clog,
  haunt,
  strand,
  lag,
  ambush,
  burst,
  crash,
  crashAll,
  flip,
  stop,
  pause,
  freezeTicks,
  failSync,
  flipBit,
  misdirect,
  slowDisk,
  jumpWall,
  changeRate,
  transferLeadership,
  campaign,
];

/** The faults of each focus. In a run with that focus, each is as frequent as all occasional faults together. */
export const FAULTS_OF_FOCUS: Readonly<Record<Focus, readonly Fault[]>> = {
  loss: [],
  duplication: [haunt],
  reordering: [haunt],
  drift: [driftApart, forget, stretchLease],
  lateAnswers: [delayReplies, echoOldTerm],
  transfer: [transferLeadership, usurp],
  members: [changeMembers, changeMembers, endOutOfReach],
  partition: [split, isolate, bridge, cutOneLink],
  clog: [clog],
  conflict: [strand, ambush],
  crash: [crash, flip],
  stop: [stop],
  pause: [pause],
  slowDisk: [slowLeaderDisk],
  logRead: [lag],
  diskFailure: [failSync],
  damage: [flipBit, misdirect],
  wipe: [wipe, wipeHolders],
  rollback: [rollBack],
  removal: [removeLog, removeHolders],
  sleep: [isolate, crash, forget, restartQuiescent],
  suspend: [suspendLeader, suspend],
  witness: [changeSides, changeSides, cutStore, spoilStore, crash],
  replicas: [
    changeReplicas,
    changeReplicas,
    loseReplica,
    changeSides,
    cutStore,
    spoilStore,
    transferLeadership,
  ],
};
