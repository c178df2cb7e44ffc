import { ExitCode } from "@dt/cluster";
import { RaftServer, type ServedGroup } from "@dt/raft";
import { runServer } from "@dt/server";
import { watchRebuilds } from "../checks/rebuilds.ts";
import { current } from "../runtime/context.ts";
import { Host } from "../runtime/host.ts";
import { KILLED, SimProcess } from "../runtime/sim-process.ts";
import { Violation, type World } from "../runtime/world.ts";

export const PORT = 7001;
export const DATA_DIR = "/var/lib/dt/data";
export const CONFIG_FILE = "/etc/dt/server.yaml";

/** Matches a log line about an internal error, or an error without a code. */
const INTERNAL_ERROR = /"level":[56]0.*"err(?:or)?":\{(?!.*"code":"(?!DT_RAFT_INTERNAL|ERR_))/u;

const RESTART_MS = 2000;
/** `DataDirectory` gets this. A small journal wraps around within a run. */
const DEPS: object = {
  journal: {
    hotFlushes: 3,
    createAfter: 16,
    sizeFactor: 256,
    smallWaves: 32,
    fileBytes: 128 << 10,
  },
};

/** Lets each machine find its `RaftServer`, so that checks need no requests. */
export function exposeServers(): void {
  const addGroup = Reflect.get(RaftServer.prototype, "addGroup");
  Reflect.set(
    RaftServer.prototype,
    "addGroup",
    async function (this: RaftServer, served: ServedGroup<unknown>) {
      Object.assign(current().host, { raft: this, nodeId: this.nodeId });
      const onOpen = watchRebuilds(current(), served);
      const group = await addGroup.call(this, served);
      onOpen(group);
      return group;
    },
  );
}

/** A host that runs `dt server` under a supervisor, which restarts it after each exit. */
export class Machine extends Host {
  /** The last process, which may have ended. */
  process: SimProcess | null = null;
  /** Read it only in `process.inspect`. */
  raft: RaftServer | null = null;
  /** The files that the operator provides at each start, by path. */
  files: Readonly<Record<string, string>> = {};
  /** With `node.id: auto`, the id of the last start. */
  nodeId = 0;
  /** Until this time, a fault or a recovery gives the server a reason to exit. */
  mayExitUntilMs = -1;
  /** An operator's mistake gives the server a reason to reject its data directory. */
  mayRefuse = false;
  /** Resolves with the exit code. */
  program: () => Promise<number> = () => runServer(["--config", CONFIG_FILE], DEPS);
  readonly #onLog: (machine: Machine) => void;
  #isEnabled = false;
  #outages = 0;

  constructor(world: World, name: string, onLog: (machine: Machine) => void) {
    super(world, name);
    this.#onLog = onLog;
  }

  get endpoint(): string {
    return `${this.name}:${PORT}`;
  }

  /** The node as commands name it. */
  get member(): string {
    return `${this.nodeId}=${this.endpoint}`;
  }

  get isUp(): boolean {
    return this.process?.isAlive === true;
  }

  get mayExit(): boolean {
    return this.world.nowMs <= this.mayExitUntilMs;
  }

  start(): void {
    this.#isEnabled = true;
    this.#launch();
  }

  async stop(): Promise<void> {
    if (this.isUp) {
      this.world.tell(`stop ${this.name}`);
    }
    this.#isEnabled = false;
    this.process?.terminate();
    await this.process?.exited;
  }

  /** Ends the server, and keeps it down until the result is called. */
  takeDown(how: "kill" | "power" | "stop"): () => void {
    this.#outages++;
    if (how === "power") {
      this.cutPower();
    } else if (how === "kill") {
      this.process?.exit(KILLED);
    } else {
      this.process?.terminate();
    }
    return () => {
      this.hasPower = --this.#outages === 0 || this.hasPower;
      this.#launch();
    };
  }

  #launch(): void {
    if (!this.#isEnabled || this.#outages > 0 || this.isUp) {
      return;
    }
    Object.entries(this.files).forEach(([path, text]) => this.disk.install(path, text));
    const process = new SimProcess(this);
    let lastError = "";
    this.process = process;
    this.raft = null;
    process.onOutput = (text) => {
      lastError = /"level":[56]0/u.test(text)
        ? (/"(?:message|msg)":"(.*?[^\\])"/u.exec(text)?.[1] ?? text)
        : lastError;
      this.world.log(
        `${this.name} ${text.replace(/"time".*?"pid":\d+,/u, "").replaceAll(/"stack":".*?[^\\]",?/gu, "")}`,
      );
      if (!this.mayExit && INTERNAL_ERROR.test(text)) {
        this.world.fail("uncoded", `${this.name} logged ${text.slice(0, 600)}`);
      }
      this.#onLog(this);
    };
    void process.run(async () => process.exit(await this.program()));
    void process.exited.then((code) => {
      if (code !== ExitCode.ok && code !== KILLED) {
        this.world.log(`${this.name} exits with ${code}`);
        if (!this.mayExit && !(this.mayRefuse && code === ExitCode.dataDirectory)) {
          this.world.abort(new Violation("exit", `${this.name} exited with ${code}: ${lastError}`));
        }
      }
      this.world.after(RESTART_MS, () => this.#launch());
    });
  }
}
