import { KNOWN_FEATURE_LEVEL } from "@dt/raft";
import { settle } from "./checks/convergence.ts";
import { Cluster } from "./cluster/cluster.ts";
import { damageDisk } from "./cluster/damage.ts";
import { FAULTS } from "./cluster/faults.ts";
import { drawLayout, type Layout } from "./cluster/layout.ts";
import { Nemesis } from "./cluster/nemesis.ts";
import { sample } from "./cluster/sample.ts";
import { install } from "./operator/nodes.ts";
import { PROCEDURES } from "./operator/procedures.ts";
import { Violation, type World } from "./runtime/world.ts";
import { KAFKA_SETTINGS } from "./workloads/kafka.ts";
import { hostService } from "./workloads/service.ts";
import { BASIC_WORKLOADS, requireService, underLoad, WORKLOADS } from "./workloads/workloads.ts";

const EPISODES = 5;
/** Whether each makes reads fail. */
const DAMAGES = { corruption: false, "bad-sector": true };

const LAYOUTS = { pods: { nodes: 5, hasPods: true, observers: 0 }, secured: { isSecured: true } };

/** Plays the story of the world's seed. The names in `focus` replace the seed's choice of their kind. */
export async function randomRun(world: World, focus: readonly string[]): Promise<void> {
  const all = [LAYOUTS, FAULTS, DAMAGES, PROCEDURES, WORKLOADS].flatMap((table) =>
    Object.keys(table),
  );
  const unknown = focus.find((name) => !all.includes(name));
  if (unknown !== undefined) {
    throw new Violation("usage", `"${unknown}" is unknown; --focus takes some of ${all.join()}`);
  }
  const random = world.random("run");
  const choose = <T extends object>(
    table: T,
    count: number,
    pool: object = table,
    extras: string[] = [],
  ): (keyof T & string)[] => {
    const names = Object.keys(table) as (keyof T & string)[];
    const drawn = [...sample(random, Object.keys(pool), count), ...extras];
    const wanted = names.some((name) => focus.includes(name)) ? focus : drawn;
    return names.filter((name) => wanted.includes(name));
  };
  const faults = choose(FAULTS, random.int(1, 6));
  const procedures = choose(PROCEDURES, random.int(2, 5));
  const extras = ["kafka", "service"].filter((name) => world.random(`with ${name}`).chance(1 / 7));
  const workloads = choose(WORKLOADS, random.int(2, 4), BASIC_WORKLOADS, extras);
  // Damage to the only surviving copy would be a real loss.
  const [damage] = choose(DAMAGES, Number(!procedures.includes("recover") && random.chance(0.25)));
  const damagedEpisode = random.int(1, EPISODES - 1);

  const layout: Layout = Object.assign(
    drawLayout(random),
    ...choose(LAYOUTS, 0).map((name) => LAYOUTS[name]),
  );
  const settings = { ...layout.settings, ...(workloads.includes("kafka") && KAFKA_SETTINGS) };
  const cluster = new Cluster(world, { ...layout, settings });
  if (workloads.includes("service")) {
    hostService(cluster);
  }
  const nemesis = new Nemesis(cluster, faults);
  cluster.maxLevel = procedures.includes("level") ? KNOWN_FEATURE_LEVEL - 1 : undefined;
  world.tell(`${workloads.join()} on ${JSON.stringify(cluster.layout)}`);
  await (random.chance(0.3)
    ? nemesis.aimAt(() => install(cluster, random))
    : install(cluster, random));
  await settle(cluster);

  await underLoad(cluster, workloads, async (app) => {
    for (let episode = 0; episode < EPISODES; episode++) {
      world.tell(`episode ${episode + 1}`);
      if (damage !== undefined && episode === damagedEpisode) {
        damageDisk(cluster, random, DAMAGES[damage]);
        await settle(cluster);
      }
      const steps =
        random.chance(0.7) && (await PROCEDURES[random.pick(procedures)](cluster, random));
      if (steps !== false) {
        await nemesis.aimAt(steps);
      } else if (random.chance(0.5)) {
        await nemesis.outage(app);
      } else {
        await nemesis.burst(app);
      }
      await requireService(app);
    }
  });
}
