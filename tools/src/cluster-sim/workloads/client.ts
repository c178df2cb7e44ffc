import type { Interval } from "../checks/losses.ts";
import { Host } from "../runtime/host.ts";
import { SimProcess } from "../runtime/sim-process.ts";
import { systemError } from "../runtime/system-error.ts";
import type { World } from "../runtime/world.ts";

const RESTART_MS = 1000;

/** A client program on a host of its own. A supervisor restarts it after a crash, and if it cannot connect. */
export class Client {
  readonly host: Host;
  process: SimProcess;
  /** Its pauses and crashes. */
  readonly stalls: Interval[] = [];
  readonly #main: (client: Client) => Promise<void>;
  readonly #onError: (error: unknown) => void;

  constructor(
    world: World,
    name: string,
    main: (client: Client) => Promise<void>,
    onError: (error: unknown) => void,
  ) {
    this.host = new Host(world, name);
    this.process = new SimProcess(this.host);
    this.#main = main;
    this.#onError = onError;
  }

  /** Resolves when `main` has. Never settles if the process crashes first. */
  async start(): Promise<void> {
    const { process } = this;
    await process.run(() =>
      this.#main(this).catch((error: unknown) => {
        this.#onError(error);
        process.exit(1);
      }),
    );
    if (!process.isAlive) {
      await this.host.world.sleep(RESTART_MS);
      await (this.process === process ? this.#restart() : null);
    }
  }

  /** The process stays down until the result is called. Without power, its connections end in silence. */
  crash(losesPower: boolean): () => void {
    const end = this.#stall();
    this.process.kill();
    if (losesPower) {
      this.host.cutPower();
    }
    return () => {
      this.host.hasPower = true;
      end();
      void (this.process.isAlive ? null : this.#restart());
    };
  }

  pause(): () => void {
    const { process } = this;
    const end = this.#stall();
    process.pause();
    return () => {
      end();
      process.resume();
    };
  }

  resetConnections(): void {
    const { process } = this;
    process.after(0, () =>
      process.sockets.forEach((socket) => socket.destroy(systemError("ECONNRESET", "read"))),
    );
  }

  #stall(): () => void {
    const stall = { startMs: this.host.world.nowMs, endMs: Infinity };
    this.stalls.push(stall);
    return () => void (stall.endMs = this.host.world.nowMs);
  }

  #restart(): Promise<void> {
    this.process = new SimProcess(this.host);
    return this.start();
  }
}
