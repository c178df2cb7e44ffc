import type { SimRandom } from "@dt/raft/testing";
import { MARK } from "../workloads/application.ts";
import type { Cluster } from "./cluster.ts";
import { inject } from "./faults.ts";
import { groupsOn, replicasOn } from "./groups.ts";
import { DATA_DIR } from "./machine.ts";

/** Corrupts a value or the header of a log or a snapshot, or makes it unreadable. Two other replicas are intact, so nothing may be lost. */
export function damageDisk(cluster: Cluster, random: SimRandom, isUnreadable: boolean): void {
  const files = groupsOn(cluster.machines)
    .flatMap(({ voters, replicas }) => (voters.length < 3 ? [] : replicas))
    .flatMap(({ machine, groupId }) =>
      machine.disk
        .filesIn(`${DATA_DIR}/${groupId}`)
        .map((path) => ({ machine, groupId, path, file: machine.disk.file(path) })),
    )
    .filter(({ file }) => file.content().includes(MARK));
  if (files.length === 0) {
    return;
  }
  const { machine, groupId, path, file } = random.pick(files);
  const content = Buffer.from(file.content());
  const valueAt = content.indexOf(MARK, random.int(0, content.lastIndexOf(MARK)));
  const isConfig = path.startsWith(`${DATA_DIR}/1/`);
  const position = cluster.world.random("header").chance(0.3) ? 0 : valueAt;
  cluster.world.tell(
    `fault: ${isUnreadable ? "bad-sector" : "corruption"} of ${machine.name} at byte ${position} of ${path}`,
  );
  // A node that finds corruption in the config group exits, and repairs it at the next start.
  machine.mayExitUntilMs = isConfig ? Infinity : machine.mayExitUntilMs;
  machine.disk.damagedGroups.add(groupId);
  cluster.faults.calmSinceMs = Infinity;
  cluster.world.reach(isUnreadable ? "bad-sector" : "corruption");
  if (isUnreadable) {
    machine.disk.badSectors.set(file.number, position);
  } else {
    file.replace(content.fill(0, position, position + MARK.length));
  }
  cluster.hasDamagedHeader = (each, id) =>
    position === 0 &&
    each === machine &&
    id === groupId &&
    machine.disk.find(path) === file &&
    (isUnreadable ? machine.disk.badSectors.has(file.number) : file.content()[0] === 0);
  const restarts = random.chance(0.5);
  const restart = (): void => inject(cluster, "stop", restarts ? [machine] : [])();
  const follower = replicasOn(cluster.machines).find(
    (each) => each.groupId === groupId && each.machine !== machine && each.role === "follower",
  );
  if (follower !== undefined && cluster.world.random("lag").chance(0.5)) {
    // The damaged replica then acknowledges entries that this one lacks.
    cluster.world.after(10_000, inject(cluster, "slow-disk", [follower.machine]));
    cluster.world.after(2000, restart);
  } else {
    restart();
  }
}
