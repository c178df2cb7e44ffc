import type { SimRandom } from "@dt/raft/testing";
import { checkDuringFault } from "../checks/liveness.ts";
import type { Application } from "../workloads/application.ts";
import { AIM_MS, type Cluster } from "./cluster.ts";
import { inject, type FaultName } from "./faults.ts";
import { groupsOn } from "./groups.ts";
import { Machine } from "./machine.ts";
import { sample } from "./sample.ts";

/** Decides when and where faults happen. */
export class Nemesis {
  readonly #cluster: Cluster;
  readonly #names: readonly FaultName[];
  readonly #random: SimRandom;

  constructor(cluster: Cluster, names: readonly FaultName[]) {
    this.#cluster = cluster;
    this.#names = names;
    this.#random = cluster.world.random("nemesis");
  }

  /** Runs a procedure with faults before it or right after some of its steps. Procedures are too short for random times. */
  async aimAt(procedure: () => Promise<unknown>): Promise<void> {
    const cluster = this.#cluster;
    const random = this.#random;
    const drawStep = (): number => random.int(1, random.pick([10, 40, 150]));
    let [steps, faults] = [drawStep(), random.pick([0, 1, 1, 2, 3])];
    if (random.chance(0.25) && cluster.machines.length > 0) {
      this.#strike(this.#victims(1), 25_000);
    }
    cluster.onStep = (host) => {
      if (--steps === 0 && faults-- > 0) {
        steps = drawStep();
        cluster.world.after(random.between(0, random.pick([1, AIM_MS])), () => {
          if (host instanceof Machine) {
            this.#strike(random.chance(0.7) ? [host] : this.#victims());
          } else if (random.chance(0.3)) {
            cluster.world.tell("fault: kill of the command");
            cluster.command?.kill();
          } else {
            this.#strike(this.#victims());
          }
        });
      }
    };
    await procedure();
    cluster.onStep = null;
  }

  /** Several short faults that overlap. Half of them hit a leader right after it has responded to a client. */
  async burst(app: Application): Promise<void> {
    const { world, machines } = this.#cluster;
    const random = this.#random;
    for (let count = random.int(2, 6); count > 0; count--) {
      const subject = random.chance(0.5) && (await app.untilServed());
      await world.sleep(random.between(0, random.pick([1, 10])));
      const leaders = groupsOn(machines).flatMap(
        (group) => (group.subject === subject && group.leader?.machine) || [],
      );
      this.#strike(leaders.length > 0 ? [random.pick(leaders)] : this.#victims());
      await world.sleep(random.between(0, random.pick([200, 4000])));
    }
  }

  /** One fault that lasts until the rest of the cluster has proved that it serves. */
  async outage(app: Application): Promise<void> {
    const cluster = this.#cluster;
    const random = this.#random;
    const groups = groupsOn(cluster.machines);
    const victims = this.#victims(random.pick([1, 1, 1, 2]));
    const name = random.pick(this.#names);
    // A single node has no other clock to compare, so a retry stays due by its wrong one.
    const heal = inject(
      cluster,
      name === "clock" && cluster.machines.length === 1 ? "kill" : name,
      victims,
    );
    if (random.chance(0.5)) {
      // The others must also be able to connect anew.
      await cluster.world.sleep(random.between(0, 15_000));
      const others = cluster.machines.filter((each) => !victims.includes(each));
      inject(cluster, "kill", sample(random, others, 1))();
    }
    await checkDuringFault(app, groups, victims);
    heal();
  }

  #strike(
    victims: readonly Machine[],
    longestMs: number = this.#random.pick([1000, 5000, 15_000]),
  ): void {
    if (this.#names.length > 0) {
      const name = this.#random.pick(this.#names);
      // The manual covers one wrong clock among three.
      const isCovered =
        name !== "clock" ||
        (victims.length === 1 &&
          this.#cluster.machines.length > 2 &&
          this.#cluster.faults.active.size === 0);
      this.#cluster.world.after(
        this.#random.between(50, longestMs),
        inject(this.#cluster, isCovered ? name : "reset", victims),
      );
    }
  }

  /** Prefers leaders. */
  #victims(count: number = this.#random.pick([1, 1, 1, 1, 2, 7])): Machine[] {
    const { machines } = this.#cluster;
    const groups = groupsOn(machines);
    const { leader } = this.#random.pick([groups[0], this.#random.pick(groups)]);
    return count === 1 && leader !== undefined && this.#random.chance(0.6)
      ? [leader.machine]
      : sample(this.#random, machines, count);
  }
}
