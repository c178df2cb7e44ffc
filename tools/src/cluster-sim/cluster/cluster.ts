import { makeScramSecret } from "@dt/rpc";
import { Losses } from "../checks/losses.ts";
import { Host } from "../runtime/host.ts";
import { SimProcess } from "../runtime/sim-process.ts";
import { Violation, type World } from "../runtime/world.ts";
import { reasonOf, runCommand, type CommandResult } from "./command.ts";
import { FaultLog } from "./fault-log.ts";
import type { Layout } from "./layout.ts";
import { CONFIG_FILE, DATA_DIR, Machine, PORT } from "./machine.ts";

export const CLUSTER_ID = "sim";
/** The chart's Service for all pods. */
const SERVICE = "dt-all";
const USERS = ["node", "admin", "app", "guest"] as const;
const PASSWORD = "password";
const PASSWORD_FILE = "/etc/dt/password";
const USERS_FILE = "/etc/dt/users";
const AUTH = {
  usersFile: USERS_FILE,
  self: { user: "node", passwordFile: PASSWORD_FILE },
  members: ["scram:node"],
  admins: ["scram:admin", "scram:node"],
};
/** How often a command may fail after the last fault. */
const ATTEMPTS = 4;
const RERUN_MS = 3000;
/** An aimed fault follows its step within this time. */
export const AIM_MS = 30;

/** The machines of an installation, and the operator's terminal. */
export class Cluster {
  readonly world: World;
  readonly layout: Layout;
  readonly terminal: Host;
  readonly losses: Losses = new Losses();
  /** The machines that should be members. */
  machines: Machine[] = [];
  /** `cluster.members` of the configuration. */
  initialMembers: readonly Machine[] = [];
  /** `cluster.seed` of the configuration. Pods have the Service by default. */
  seed: Machine | undefined;
  maxLevel: number | undefined;
  readonly faults: FaultLog;
  /** Whether a replica has a file whose header is still damaged. Its next start then fails. */
  hasDamagedHeader: (machine: Machine, groupId: number) => boolean = () => false;
  /** Called for each message of a command and each log line of a server, so that faults can be aimed. */
  onStep: ((host: Host) => void) | null = null;
  /** The process of the last command. */
  command: SimProcess | null = null;
  #secret = "";
  #lastNumber = 0;

  constructor(world: World, layout: Layout) {
    this.world = world;
    this.layout = layout;
    this.faults = new FaultLog(world);
    this.terminal = new Host(world, "operator");
    world.network.balancers.set(SERVICE, () => this.machines);
    this.terminal.disk.install(PASSWORD_FILE, PASSWORD);
  }

  get endpoints(): string {
    return this.machines.map(({ endpoint }) => endpoint).join();
  }

  /** The options of a client. */
  login(user: (typeof USERS)[number]): { user?: string; password?: string } {
    return this.layout.isSecured ? { user, password: PASSWORD } : {};
  }

  async createUsers(): Promise<void> {
    this.#secret = await this.program(() => makeScramSecret(PASSWORD, { iterations: 4096 }));
  }

  /** Adds a machine that is neither configured nor started. */
  addMachine(): Machine {
    const number = ++this.#lastNumber;
    const machine = new Machine(this.world, `dt-${number}`, (host) => this.onStep?.(host));
    machine.nodeId = this.layout.hasPods ? 0 : number;
    this.machines.push(machine);
    return machine;
  }

  /** Writes the machine's configuration, and starts its server. */
  start(machine: Machine): void {
    const { hasPods, isSecured, zones, settings } = this.layout;
    const members = this.initialMembers.map(({ nodeId, name }, at) => ({
      id: hasPods ? at + 1 : nodeId,
      host: name,
      port: PORT,
    }));
    const config = {
      ...settings,
      cluster: {
        id: CLUSTER_ID,
        ...(hasPods && { seed: { host: SERVICE, port: PORT } }),
        ...(this.seed && { seed: { host: this.seed.name, port: PORT } }),
        ...(hasPods || this.initialMembers.includes(machine) ? { members } : { join: true }),
      },
      node: {
        ...(hasPods ? { id: "auto", rejoin: true } : { id: machine.nodeId }),
        ...settings["node"],
        zone: zones === 0 ? "" : this.zoneOf(machine),
      },
      advertise: { host: machine.name, port: PORT },
      listen: { host: "0.0.0.0", port: PORT },
      dataDir: DATA_DIR,
      raft: { ...settings["raft"], maxLevel: this.maxLevel },
      ...(isSecured ? { auth: AUTH } : { insecure: true }),
    };
    machine.files = {
      [CONFIG_FILE]: JSON.stringify(config),
      [USERS_FILE]: USERS.map((user) => `${user} ${this.#secret}\n`).join(""),
      [PASSWORD_FILE]: PASSWORD,
    };
    this.world.tell(`start ${machine.name}`);
    machine.start();
  }

  zoneOf({ name }: Machine): string {
    return `zone-${Number(name.slice("dt-".length)) % this.layout.zones}`;
  }

  /** The operator no longer counts on these machines. */
  retire(machines: readonly Machine[]): void {
    this.machines = this.machines.filter((each) => !machines.includes(each));
  }

  /** Waits until no fault is in effect or about to start. */
  async untilHealed(): Promise<void> {
    await this.world.sleep(AIM_MS);
    await this.world.waitFor(Infinity, () => this.faults.names);
  }

  /** Whether all clients and nodes have run without a fault or a restart since `startMs`. */
  isCalmSince(startMs: number): boolean {
    return (
      this.faults.calmSinceMs <= startMs &&
      this.machines.every(
        ({ isUp, process }) => isUp && (process?.startMs ?? 0) < this.faults.calmSinceMs,
      )
    );
  }

  /** Runs `work` as a process of its own, which ends with it. */
  program<T>(work: () => Promise<T>): Promise<T> {
    const process = new SimProcess(this.terminal);
    return process.run(work).finally(() => process.exit(0));
  }

  /** Runs a `dt` command once. Double quotes keep spaces in an argument. */
  dt(line: string, host: Host = this.terminal): Promise<CommandResult> {
    const process = new SimProcess(host);
    this.command = process;
    process.onSend = () => this.onStep?.(host);
    const argv = Array.from(line.matchAll(/"([^"]*)"|\S+/gu), ([word, quoted]) => quoted ?? word);
    const login = this.layout.isSecured && { DT_USER: "admin", DT_PASSWORD_FILE: PASSWORD_FILE };
    return runCommand(process, argv, { DT_ENDPOINTS: this.endpoints, ...login });
  }

  /** Reruns a command until it succeeds, as the manual says. `isDone` accepts a failure that says that nothing is left to do. */
  complete(line: string, isDone?: RegExp, host?: Host): Promise<CommandResult> {
    return this.retry(line, () => this.dt(line, host), isDone);
  }

  /** Like `complete`, for a procedure of several commands. */
  async retry(
    name: string,
    attempt: () => Promise<CommandResult>,
    isDone?: RegExp,
  ): Promise<CommandResult> {
    for (let failures = 0, isRerun = false; ; isRerun = true) {
      const result = await attempt();
      if (result.code === 0 || (isRerun && isDone?.test(result.stderr) === true)) {
        return result;
      }
      failures = this.faults.active.size > 0 ? 0 : failures + 1;
      if (failures > ATTEMPTS) {
        throw new Violation("command", `dt ${name} keeps failing: ${reasonOf(result)}`);
      }
      await this.world.sleep(RERUN_MS);
    }
  }
}
