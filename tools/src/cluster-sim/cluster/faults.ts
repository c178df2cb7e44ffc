import type { SimRandom } from "@dt/raft/testing";
import { between, CUT } from "../runtime/network.ts";
import type { Cluster } from "./cluster.ts";
import type { Machine } from "./machine.ts";

type Heal = () => void;
type Fault = (victims: readonly Machine[], cluster: Cluster, random: SimRandom) => Heal;

/** A fault that affects each victim separately. */
function onEach(begin: (victim: Machine, random: SimRandom) => Heal): Fault {
  return (victims, _cluster, random) => all(...victims.map((victim) => begin(victim, random)));
}

function change<T extends object, K extends keyof T>(target: T, key: K, value: T[K]): Heal {
  const before = target[key];
  target[key] = value;
  return () => void (target[key] = before);
}

function all(...heals: Heal[]): Heal {
  return () => heals.forEach((heal) => heal());
}

function resetConnections({ process }: Machine): Heal {
  process?.sockets.forEach((socket) => socket.remotePort !== 0 && socket.fail("ECONNRESET"));
  return () => {};
}

/** The server may exit, also shortly after the fault. */
function permitExit(victim: Machine): Heal {
  const before = victim.mayExitUntilMs;
  victim.mayExitUntilMs = Infinity;
  return () => void (victim.mayExitUntilMs = Math.max(before, victim.world.nowMs + 15_000));
}

/** The faults that end without an operator. A machine has one of them at a time. */
export const FAULTS = {
  kill: onEach((victim) => victim.takeDown("kill")),
  power: onEach((victim) => victim.takeDown("power")),
  stop: onEach((victim) => victim.takeDown("stop")),
  pause: onEach((victim) => {
    const { process } = victim;
    process?.pause();
    return all(permitExit(victim), () => process?.resume());
  }),
  /** A suspended virtual machine. Its monotonic clock stops too. */
  freeze: onEach((victim) => {
    const { process, world } = victim;
    const startMs = world.nowMs;
    process?.pause();
    return all(permitExit(victim), () => process?.resume(world.nowMs - startMs));
  }),
  reset: onEach(resetConnections),
  clock: onEach((victim, random) =>
    change(victim, "clockErrorMs", random.pick([-1, 1]) * random.pick([3000, 30_000, 3_600_000])),
  ),
  "full-disk": onEach((victim) => all(permitExit(victim), change(victim.disk, "isFull", true))),
  "slow-disk": onEach((victim, random) =>
    all(permitExit(victim), change(victim.disk, "stallMs", random.pick([100, 3000]))),
  ),
  /** Clients still reach both sides. */
  partition: (victims, { world, machines }) =>
    world.network.impair(between(victims, machines), CUT),
  silence: (victims, { world: { network } }) =>
    network.impair(between(victims, network.hosts), CUT),
  "one-link": (victims, { world, machines }, random) =>
    world.network.impair(between(victims, [random.pick(machines)]), CUT),
  "one-way": (victims, { world, machines }, random) => {
    const [crosses, isOutbound] = [between(victims, machines), random.chance(0.5)];
    return world.network.impair(
      (from, to) => crosses(from, to) && victims.includes((isOutbound ? from : to) as Machine),
      CUT,
    );
  },
  "slow-link": (victims, { world: { network } }, random) =>
    network.impair(between(victims, network.hosts), { delayMs: random.pick([20, 75, 150]) }),
  "limited-link": (victims, { world, machines }, random) =>
    world.network.impair(between(victims, machines), { bytesPerMs: random.pick([100, 1000]) }),
  mtu: (victims, { world, machines }) =>
    world.network.impair(between(victims, machines), { maxPacketBytes: 1400 }),
  "slow-name": onEach((victim, random) =>
    all(
      change(victim, "lookup", { delayMs: random.pick([50, 300, 1500]) }),
      resetConnections(victim),
    ),
  ),
  /** A stopped container, whose name either is unknown or times out. */
  "dead-name": onEach((victim, random) =>
    all(
      change(
        victim,
        "lookup",
        random.pick([
          { delayMs: 0, error: "ENOTFOUND" },
          { delayMs: 10_000, error: "EAI_AGAIN" },
        ]),
      ),
      victim.takeDown("kill"),
    ),
  ),
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** Starts a fault on those machines that have none. It lasts until the result is called. */
export function inject(cluster: Cluster, name: FaultName, machines: readonly Machine[]): Heal {
  const { world, faults } = cluster;
  const victims = machines.filter(
    (machine) => ![...faults.active].some((fault) => fault.victims.includes(machine)),
  );
  if (victims.length === 0) {
    return () => {};
  }
  const end = faults.begin({ name, victims }, victims.map((victim) => victim.name).join());
  return all(end, FAULTS[name](victims, cluster, world.random(`fault ${world.nextId()}`)));
}
