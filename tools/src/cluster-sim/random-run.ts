import { KNOWN_FEATURE_LEVEL } from "@dt/raft";
import { settle } from "./checks/convergence.ts";
import { AIMED_FAULTS } from "./cluster/aimed-faults.ts";
import { Cluster } from "./cluster/cluster.ts";
import { damageDisk } from "./cluster/damage.ts";
import { FAULTS } from "./cluster/faults.ts";
import { drawLayout, type Layout } from "./cluster/layout.ts";
import { Nemesis } from "./cluster/nemesis.ts";
import { sample } from "./cluster/sample.ts";
import { Invariants } from "./invariants/invariants.ts";
import { install } from "./operator/nodes.ts";
import { PROCEDURES } from "./operator/procedures.ts";
import { Violation, type World } from "./runtime/world.ts";
import { PATHS } from "./search/paths.ts";
import { hostLedgers } from "./workloads/ledgers.ts";
import { KAFKA_SETTINGS } from "./workloads/mq/kafka.ts";
import { requireService, underLoad, WORKLOADS } from "./workloads/workloads.ts";

const EPISODES = 3;
/** Whether each makes reads fail. */
const DAMAGES = { corruption: false, "bad-sector": true };

const LAYOUTS = {
  pods: { nodes: 5, hasPods: true, observers: 0 },
  observers: { nodes: 5, hasPods: false, observers: 2 },
  secured: { isSecured: true },
};
const FIXED_IDS = { hasPods: false, nodes: 3, observers: 0 };
/** What the first procedure needs of the layout. */
const NEEDS: Record<string, Partial<Layout>> = {
  zones: { zones: 3 },
  replace: FIXED_IDS,
  "edited-members": { hasPods: false },
  "unmounted-volume": FIXED_IDS,
  "restored-node": FIXED_IDS,
};
const NAMES = [FAULTS, AIMED_FAULTS, DAMAGES, PROCEDURES, WORKLOADS].flatMap((table) =>
  Object.keys(table),
);
/** These cover the most code, so they run twice as often. */
const MAIN_WORKLOADS = ["messages", "jobs", "keys", "transactions", "machine"];

/** Plays the story of the world's seed. The names in `focus` replace the seed's choice of their kind. */
export async function randomRun(world: World, focus: readonly string[]): Promise<void> {
  const all = [...Object.keys(LAYOUTS), ...NAMES];
  const unknown = focus.find((name) => !all.includes(name));
  if (unknown !== undefined) {
    throw new Violation(
      "usage",
      `"${unknown}" is unknown; --focus takes some of: ${all.join(", ")}`,
    );
  }
  [...NAMES, ...PATHS].forEach((path) => (world.reached[path] = 0));
  Invariants.enable(world);
  const random = world.random("run");
  /** Consecutive seeds take the names of a table in turn, so that a short range has all. The others are random. */
  const choose = <T extends object>(
    table: T,
    count: number,
    extras: string[] = [],
  ): (keyof T & string)[] => {
    const names = Object.keys(table) as (keyof T & string)[];
    const drawn = [
      ...new Set([names[world.seed % names.length], ...sample(random, names, count)]),
    ].slice(0, count);
    const wanted = names.some((name) => focus.includes(name)) ? focus : [...drawn, ...extras];
    return [...new Set(wanted)].filter((name) =>
      names.includes(name as keyof T & string),
    ) as typeof names;
  };
  const faults = choose(FAULTS, random.int(2, 6));
  const aimed = choose(AIMED_FAULTS, EPISODES);
  const procedures = choose(PROCEDURES, random.int(4, 6));
  const workloads = choose(WORKLOADS, random.int(2, 3), sample(random, MAIN_WORKLOADS, 2));
  // Damage to the only surviving copy would be a real loss.
  const [damage] = choose(DAMAGES, Number(!procedures.includes("recover") && random.chance(0.4)));
  const damagedEpisode = random.int(1, EPISODES - 1);

  const layout: Layout = Object.assign(
    drawLayout(random),
    NEEDS[procedures[0] as string],
    ...choose(LAYOUTS, 0).map((name) => LAYOUTS[name]),
    workloads.includes("permissions") && LAYOUTS.secured,
  );
  const settings = { ...layout.settings, ...(workloads.includes("kafka") && KAFKA_SETTINGS) };
  const cluster = new Cluster(world, { ...layout, settings });
  if (workloads.includes("service") || workloads.includes("machine")) {
    hostLedgers(cluster);
  }
  const nemesis = new Nemesis(cluster, faults);
  cluster.maxLevel = procedures.includes("level") ? KNOWN_FEATURE_LEVEL - 1 : undefined;
  world.tell(`${workloads.join()} on ${JSON.stringify(cluster.layout)}`);
  await (random.chance(0.3)
    ? nemesis.aimAt(() => install(cluster, random))
    : install(cluster, random));
  await settle(cluster);

  await underLoad(cluster, workloads, async (app) => {
    let turn = 0;
    /** Runs the next procedure that applies. */
    const operate = async (): Promise<boolean> => {
      for (let left = procedures.length; left > 0; left--) {
        const name = procedures[turn++ % procedures.length] as (typeof procedures)[number];
        const steps = await PROCEDURES[name](cluster, random);
        if (steps !== false) {
          await nemesis.aimAt(steps);
          world.reach(name);
          return true;
        }
      }
      return false;
    };
    // Some rules hold only without faults.
    await world.sleep(random.pick([0, 0, 0, 3000, 15_000]));
    for (let episode = 0; episode < EPISODES; episode++) {
      world.tell(`episode ${episode + 1}`);
      if (damage !== undefined && episode === damagedEpisode) {
        damageDisk(cluster, random, DAMAGES[damage]);
        await settle(cluster);
      }
      if ((episode === 0 || random.chance(0.6)) && (await operate())) {
        if (random.chance(0.5)) {
          await requireService(app);
          await operate();
        }
      } else if (random.chance(0.5)) {
        await nemesis.outage(app);
      } else {
        await nemesis.burst(app);
      }
      await requireService(app);
      await AIMED_FAULTS[aimed[episode % aimed.length] as (typeof aimed)[number]](app, random);
      await requireService(app);
    }
  });
}
