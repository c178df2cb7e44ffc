// Faults that hit the data path at its worst moments. Random times rarely meet those.
import type { SimRandom } from "@dt/raft/testing";
import { Invariants } from "../invariants/invariants.ts";
import { tryBackup } from "../operator/backup.ts";
import { SimProcess } from "../runtime/sim-process.ts";
import { between, CUT, type Route } from "../runtime/network.ts";
import type { Application } from "../workloads/application.ts";
import { inject } from "./faults.ts";
import { groupsOn, hasQuorum, type Group } from "./groups.ts";
import type { Machine } from "./machine.ts";
import { sample } from "./sample.ts";

type AimedFault = (app: Application, random: SimRandom) => Promise<void>;

/** Each starts on a settled cluster. */
export const AIMED_FAULTS = {
  /** All nodes lose their power right after a response. The leader may return last, so that only its followers' disks count. */
  async blackout(app, random) {
    const { cluster } = app;
    const { world, machines } = cluster;
    world.reach("blackout");
    await takeSnapshots(sample(random, machines, random.int(0, machines.length)));
    const { subject, leader } = pickGroup(app, random);
    await app.untilServed(subject);
    for (const machine of machines) {
      const downMs = random.between(50, machine === leader?.machine ? 6000 : 500);
      world.after(downMs, inject(cluster, "power", [machine]));
    }
  },

  /** Leaders apply requests whose responses never arrive. The retries reach them, successors, restored snapshots, or no leader. */
  async "lost-responses"(app, random) {
    const { cluster } = app;
    const { world, machines } = cluster;
    const end = cluster.faults.begin({ name: "lost-responses", victims: [] }, "all nodes");
    const isResponse: Route = (from, to) =>
      machines.includes(from as Machine) && app.clients.some(({ host }) => host === to);
    for (let rounds = random.int(3, 8); rounds > 0; rounds--) {
      await world.sleep(random.between(100, 400));
      const { subject, groupId, leader } = pickGroup(app, random);
      // Some calls of a burst get their responses.
      await app.untilServed(subject);
      await world.sleep(random.between(0, 5));
      const heal = world.network.impair(isResponse, CUT);
      app.hurry();
      await untilCommitted(app, groupId);
      await world.sleep(random.between(0, random.pick([5, 100])));
      if (rounds === 1) {
        await takeSnapshots(random.chance(0.5) ? machines : []);
        const survivors = sample(
          random,
          machines.filter((each) => each !== leader?.machine),
          random.pick([0, 1, 1, 7, 7]),
        );
        const victims = machines.filter((each) => !survivors.includes(each));
        // The longest outage outlasts the timeout of a call.
        world.after(
          random.pick([50, 2000, 11_000]),
          inject(cluster, random.pick(["power", "kill"]), victims),
        );
      }
      app.clients.forEach((client) => client.resetConnections());
      await world.sleep(0);
      heal();
    }
    end();
  },

  /** A leader freezes, and continues when its successor has accepted writes. Until its next timeout, it believes that it leads. */
  async "deposed-leader"(app, random) {
    const { cluster } = app;
    const { world, machines } = cluster;
    const group = pickGroup(app, random);
    const { machine, term = 0 } = group.leader ?? {};
    const others = machines.filter((each) => each !== machine);
    if (machine === undefined || !hasQuorum(group, groupsOn(machines)[0], others)) {
      return;
    }
    const end = cluster.faults.begin({ name: "deposed-leader", victims: [] }, machine.name);
    // A leader of two replicas may still reach its witness.
    const peers = group.hasWitness ? group.replicas.map((each) => each.machine) : machines;
    const crosses = between([machine], random.pick([peers, machines]));
    // Its last entries either reach the others without its knowledge, or are truncated later.
    const isInbound = random.chance(0.5);
    const heals = [
      world.network.impair(
        (from, to) => crosses(from, to) && (isInbound ? to : from) === machine,
        CUT,
      ),
    ];
    app.hurry();
    await world.sleep(100);
    heals.push(world.network.impair(crosses, CUT));
    const resume = inject(cluster, "freeze", [machine]);
    if (random.chance(0.35)) {
      // It then gets its successor's entries in the moment in which it continues.
      heals.forEach((heal) => heal());
    }
    const leaderless = await world.waitFor(10_000, () =>
      groupsOn(others).flatMap(({ groupId, leader }) =>
        groupId === group.groupId && (leader?.term ?? 0) <= term ? "no successor" : [],
      ),
    );
    for (let count = 0; count < 3; count++) {
      await app.untilServed(group.subject);
      await world.sleep(200);
    }
    resume();
    const readers = app.leaderReads.map((read) => {
      const process = new SimProcess(cluster.terminal);
      void process.run(() => read(machine.endpoint).catch(app.onError));
      return process;
    });
    // Reads of every other group meet the check inside the server.
    machine.process?.after(0, () =>
      machine.raft?.groups().forEach((each) => {
        if (each.groupId === group.groupId && each.isLeader && leaderless.length === 0) {
          world.reach("read on a deposed leader");
        }
        each.read({ ready() {}, fail() {} });
      }),
    );
    const backup = random.chance(0.3) ? tryBackup(cluster, machine) : null;
    await world.sleep(2000);
    readers.forEach((process) => process.kill());
    heals.forEach((heal) => heal());
    end();
    await backup;
  },

  /** Leadership moves on and returns, without a restart. A node must not use what it knew in an earlier term. */
  async transfers(app, random) {
    const { world, machines, faults } = app.cluster;
    const end = faults.begin({ name: "transfers", victims: [] }, "all leaders");
    const first = groupsOn(machines);
    for (const pauseMs of [200, random.pick([1000, 6000]), 200, 200, 200, 200]) {
      app.hurry();
      await world.sleep(random.between(0, 50));
      await takeSnapshots(sample(random, machines, Number(random.chance(0.5))));
      for (const { groupId, leader, voters } of groupsOn(machines)) {
        const former = first.find((each) => each.groupId === groupId)?.leader?.nodeId ?? 0;
        const [to] =
          leader?.nodeId === former
            ? sample(
                random,
                voters.filter((id) => id !== former),
                1,
              )
            : [former];
        const { process, raft } = leader?.machine ?? {};
        // A leader may reject the transfer.
        void process?.run(() =>
          Promise.allSettled([
            to === undefined ? null : raft?.group(groupId)?.transferLeadership(to),
          ]),
        );
      }
      await world.sleep(pauseMs);
    }
    end();
  },

  /** Clients crash or pause, some for longer than their sessions and leases. */
  async clients(app, random) {
    const { world, faults } = app.cluster;
    world.reach("clients");
    for (const client of sample(random, app.clients, random.int(2, 5))) {
      app.hurry();
      await world.sleep(random.between(0, 50));
      await takeSnapshots(sample(random, app.cluster.machines, 1));
      await world.sleep(random.between(0, 150));
      const name = random.pick(["client-crash", "client-crash", "client-pause"]);
      const end = faults.begin({ name, victims: [] }, client.host.name);
      const heal = name === "client-crash" ? client.crash(random.chance(0.3)) : client.pause();
      const longestMs =
        name === "client-crash" ? 2000 : random.pick([3000, 3000, 3000, 15_000, 15_000, 40_000]);
      world.after(random.between(longestMs / 2, longestMs), () => {
        heal();
        end();
      });
    }
  },
} satisfies Record<string, AimedFault>;

/** A group that a client needs. */
function pickGroup({ cluster, activities }: Application, random: SimRandom): Group {
  const groups = groupsOn(cluster.machines);
  const [subject] = sample(random, activities, 1).flatMap(({ needs }) => needs);
  const [group = groups[0]] = sample(
    random,
    groups.filter((each) => each.subject === subject),
    1,
  );
  return group;
}

function untilCommitted({ cluster: { world } }: Application, groupId: number): Promise<unknown> {
  const { promise, resolve } = Promise.withResolvers<void>();
  Invariants.of(world)?.onNextCommit(groupId, resolve);
  return Promise.race([promise, world.sleep(500)]);
}

/** Makes the next start of these machines restore snapshots. Writes continue meanwhile. */
export async function takeSnapshots(machines: readonly Machine[]): Promise<void> {
  await Promise.all(
    machines.map(({ process, raft, world }) =>
      Promise.race([
        // A replica without entries has nothing to save.
        process?.run(() =>
          Promise.allSettled((raft?.groups() ?? []).map((group) => group.takeSnapshot())),
        ),
        world.sleep(2000),
      ]),
    ),
  );
}
