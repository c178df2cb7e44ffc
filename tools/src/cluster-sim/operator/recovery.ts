// Nodes are lost for good, and the operator follows docs/operations/recovery.md.
import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { SimRandom } from "@dt/raft/testing";
import { settle } from "../checks/convergence.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { CommandResult } from "../cluster/command.ts";
import { inject } from "../cluster/faults.ts";
import { groupsOn, hasQuorum, replicasOn, type Group } from "../cluster/groups.ts";
import { DATA_DIR, type Machine } from "../cluster/machine.ts";
import { sample } from "../cluster/sample.ts";
import { Disk } from "../runtime/disk.ts";
import { Violation } from "../runtime/world.ts";
import { addNode, balance, replaceNode } from "./nodes.ts";

const SAMPLE_MS = 200;
/** Shorter than an election timeout. */
const LAG_MS = 1000;
const REFRESH_MS = 6000;

/** With `early`, the lost machines return before the recovery has ended. */
const WAYS = ["online", "online early", "offline", "offline early"] as const;
type Way = (typeof WAYS)[number];

export interface Disaster {
  readonly lost: readonly Machine[];
  /** The groups before the loss. */
  readonly groups: readonly [Group, ...Group[]];
  /** Permits the loss of a group's entries after `index`. */
  accept(groupId: number, index: number): void;
  /** The last entry of a group that a survivor has stored and knows to be committed. */
  survivingIndex(groupId: number): number;
  /** Gives the lost machines their power back. */
  repower(machines?: readonly Machine[]): void;
}

/** Isolates machines for `isolatedMs`, so that only they have the last writes, and then cuts their power. `lagging` survivors are cut off earlier. */
export async function loseMachines(
  cluster: Cluster,
  lost: readonly Machine[],
  isolatedMs: number,
  lagging: readonly Machine[] = [],
): Promise<Disaster> {
  const { world, machines } = cluster;
  const startMs = world.nowMs;
  await settle(cluster);
  if (cluster.initialMembers.every((each) => lost.includes(each) || !machines.includes(each))) {
    // A client must have learned of a survivor. It refreshes the members periodically.
    await world.sleep(REFRESH_MS);
  }
  const groups = groupsOn(machines);
  // The leader of two replicas must reach the witness to commit without its follower.
  const pair = groups.find(
    ({ hasWitness, leader }) => hasWitness && lost.length === 1 && leader?.machine === lost[0],
  );
  const followers = pair?.replicas.flatMap(({ machine }) =>
    lost.includes(machine) || !pair.voters.includes(machine.nodeId) ? [] : machine,
  );
  const samples = [{ timeMs: world.nowMs, replicas: replicasOn(machines) }];
  const healLagging = inject(cluster, "partition", followers === undefined ? lagging : []);
  if (lagging.length > 0) {
    await world.sleep(LAG_MS);
    samples.push({ timeMs: world.nowMs, replicas: replicasOn(machines) });
  }
  const heal = inject(cluster, "partition", followers ?? lost);
  while (samples.length * SAMPLE_MS < isolatedMs) {
    await world.sleep(SAMPLE_MS);
    samples.push({ timeMs: world.nowMs, replicas: replicasOn(machines) });
  }
  world.tell(`lost for good: ${lost.map(({ name }) => name).join()}`);
  const returns = new Map(lost.map((machine) => [machine, machine.takeDown("power")]));
  cluster.retire(lost);
  heal();
  healLagging();
  const survivors = replicasOn(cluster.machines);
  return {
    lost,
    groups,
    accept(groupId, index) {
      const { term = 0 } =
        samples
          .at(-1)
          ?.replicas.find((each) => each.groupId === groupId && !lost.includes(each.machine)) ?? {};
      // A leader that no survivor knows writes other entries at the indexes of their uncommitted ones.
      const kept = samples.findLast(({ replicas }) =>
        replicas
          .filter((each) => each.groupId === groupId)
          .every(
            (each) => each.commitIndex <= index && (each.role !== "leader" || each.term <= term),
          ),
      );
      cluster.losses.permit(
        groups.find((each) => each.groupId === groupId)?.subject ?? "",
        index === 0 ? 0 : (kept?.timeMs ?? startMs),
      );
    },
    survivingIndex: (groupId) =>
      Math.max(
        0,
        ...survivors.flatMap((each) =>
          each.groupId === groupId ? Math.min(each.commitIndex, each.durableIndex) : [],
        ),
      ),
    repower(some = lost) {
      for (const machine of some) {
        returns.get(machine)?.();
        returns.delete(machine);
      }
    },
  };
}

/** Follows the manual, and restores the number of nodes. */
export async function recover(
  cluster: Cluster,
  disaster: Disaster,
  random: SimRandom,
  preferred: Way = random.pick(WAYS),
): Promise<void> {
  const { world, machines, layout } = cluster;
  const { lost, groups } = disaster;
  const broken = groups.filter((group) => !hasQuorum(group, groups[0], machines));
  // Stopped nodes are recovered only if the config group has lost its majority.
  const way = broken.includes(groups[0]) ? preferred : preferred.replace("offline", "online");
  const isEarly =
    broken.length > 0 && (way === "offline early" || (way === "online early" && layout.hasPods));
  const keepsDisks = isEarly ? way === "offline early" : broken.length > 0 && random.chance(0.6);
  lost.forEach((machine) =>
    Object.assign(machine, keepsDisks ? { mayExitUntilMs: Infinity } : { disk: new Disk(world) }),
  );
  await world.sleep(8000);
  const isForced = broken.length > 0 || (await hasStalePair(cluster, disaster));
  if (isForced && way.startsWith("online")) {
    if (isEarly) {
      world.tell("the lost pods return with empty disks");
      disaster.repower();
      await world.sleep(random.int(0, 30_000));
    }
    await recoverOnline(cluster, disaster);
  } else if (isForced) {
    await recoverOffline(cluster, disaster);
    await startInAnyOrder(cluster, disaster, isEarly ? lost : [], random);
  }
  cluster.losses.end(world.nowMs);
  if (isForced && !(isEarly && layout.hasPods)) {
    await settle(cluster);
    // Clients meet the new history meanwhile.
    await world.sleep(10_000);
  }
  if (layout.hasPods || keepsDisks) {
    world.tell(`the lost machines return with ${keepsDisks ? "their" : "empty"} disks`);
    disaster.repower();
  }
  for (const machine of lost) {
    if (layout.hasPods) {
      cluster.machines.push(machine);
    } else {
      await (isForced ? addNode(cluster, false) : replaceNode(cluster, machine));
      await machine.stop();
    }
  }
  await settle(cluster);
  await balance(cluster);
  if (cluster.machines.length === lost.length + 1) {
    // Until its next refresh, a client may know no running node but the only survivor.
    await world.sleep(REFRESH_MS);
  }
}

/** Whether a group of two replicas has lost the one that was up to date. */
async function hasStalePair(cluster: Cluster, disaster: Disaster): Promise<boolean> {
  const { world } = cluster;
  const pairs = disaster.groups.filter(({ hasWitness }) => hasWitness);
  const isBehind = ({ groupId }: Group): boolean =>
    replicasOn(cluster.machines).some(
      (each) => each.groupId === groupId && each.witnessFault === "behind",
    );
  const isLed = ({ groupId }: Group): boolean =>
    replicasOn(cluster.machines).some((each) => each.groupId === groupId && each.role === "leader");
  await world.waitFor(60_000, () =>
    pairs.filter((pair) => !isLed(pair) && !isBehind(pair)).map(({ subject }) => subject),
  );
  return pairs.some(isBehind);
}

/** The groups that a printed plan changes, with the last entry that each keeps. */
function rowsOf(plan: string): { groupId: number; index: number; term: number }[] {
  return Array.from(
    plan.matchAll(
      /^(\d+) (?!.*unchanged).*?(?:after entry (\d+)(?: of term (\d+))?|STARTS EMPTY)/gmu,
    ),
    ([, id, index = 0, term = 0]) => ({
      groupId: Number(id),
      index: Number(index),
      term: Number(term),
    }),
  );
}

function sentenceIn(plan: string): string {
  return /--confirm "(.*?)"/u.exec(plan)?.[1] ?? "";
}

async function recoverOnline(cluster: Cluster, disaster: Disaster): Promise<void> {
  const attempt = async (): Promise<CommandResult> => {
    const plan = await cluster.dt("cluster recover");
    const sentence = sentenceIn(plan.stderr);
    // The operator waits for a survivor that is down, instead of abandoning it.
    if (
      sentence === "" ||
      /stays unavailable/u.test(plan.stderr) ||
      cluster.machines.some(({ nodeId }) => new RegExp(`node ${nodeId}\\b`, "u").test(sentence))
    ) {
      return plan;
    }
    for (const { groupId, index } of rowsOf(plan.stderr)) {
      disaster.accept(groupId, index);
      if (index < disaster.survivingIndex(groupId)) {
        cluster.world.fail(
          "honesty",
          `the plan ends group ${groupId} at entry ${index}, but a survivor has entry ${disaster.survivingIndex(groupId)}`,
        );
      }
    }
    return cluster.dt(`cluster recover --confirm "${sentence}"`);
  };
  await cluster.retry("cluster recover", attempt, /every group has its majority/u);
}

async function recoverOffline(cluster: Cluster, disaster: Disaster): Promise<void> {
  const { machines, initialMembers, layout } = cluster;
  await Promise.all(machines.map((machine) => machine.stop()));
  await cluster.untilHealed();
  const base = [
    `log recover ${DATA_DIR}`,
    ...machines.map(({ member }) => `--keep ${member}`),
    ...initialMembers.map(
      ({ member, endpoint }, at) => `--start ${layout.hasPods ? `${at + 1}=${endpoint}` : member}`,
    ),
  ].join(" ");
  const rows = [];
  for (const machine of machines) {
    rows.push(
      ...rowsOf((await cluster.dt(base, machine)).stdout).map((row) => ({ ...row, machine })),
    );
  }
  /** By group, the survivor with the newest log. */
  const newest = new Map(
    rows
      .filter(({ index }) => index > 0)
      .toSorted((a, b) => a.term - b.term || a.index - b.index)
      .map((row) => [row.groupId, row.machine]),
  );
  const first = newest.get(CONFIG_GROUP_ID) ?? (machines[0] as Machine);
  const order = [first, ...machines.filter((machine) => machine !== first)];
  for (const machine of order) {
    const flags = [...newest].flatMap(([id, owner]) => {
      if (machine === first) {
        return owner === first ? [] : `--except ${id}`;
      }
      return owner === machine ? `--group ${id}` : [];
    });
    if (machine === first || flags.length > 0) {
      const line = `${base} ${flags.join(" ")}`;
      const { stdout } = await cluster.dt(line, machine);
      const [unusable] = /^\d+ .*unusable here \(DT_.*/mu.exec(stdout) ?? [];
      if (unusable !== undefined) {
        throw new Violation("honesty", `the plan rejects an intact replica: ${unusable}`);
      }
      rowsOf(stdout).forEach(({ groupId, index }) => disaster.accept(groupId, index));
      await cluster.complete(`${line} --confirm "${sentenceIn(stdout)}"`, undefined, machine);
    }
  }
}

async function startInAnyOrder(
  cluster: Cluster,
  disaster: Disaster,
  lost: readonly Machine[],
  random: SimRandom,
): Promise<void> {
  const { world, machines } = cluster;
  const ids = lost.map(({ nodeId }) => nodeId);
  // Otherwise the lost machines may continue the old history until they meet the new one.
  if (lost.length === 0) {
    cluster.losses.end(world.nowMs);
  }
  // A replica of the config group that has applied a discarded write exits once.
  machines.forEach((machine) => (machine.mayExitUntilMs = Infinity));
  for (const machine of sample(random, [...machines, ...lost], machines.length + lost.length)) {
    world.tell(`starting ${machine.name}`);
    if (lost.includes(machine)) {
      disaster.repower([machine]);
    } else {
      cluster.start(machine);
    }
    await world.sleep(random.pick([0, 1000, 15_000]));
  }
  machines.forEach((machine) => (machine.mayExitUntilMs = world.nowMs + 60_000));
  await world.sleep(10_000);
  const running = await world.waitFor(60_000, () =>
    replicasOn(lost).flatMap(({ nodeId, groupId }) =>
      ids.includes(nodeId) ? `abandoned node ${nodeId} still runs group ${groupId}` : [],
    ),
  );
  world.fail("convergence", ...running);
  await cluster.complete("cluster renew-witnesses");
}
