import type { Server } from "../node/sockets.ts";
import { Disk } from "./disk.ts";
import { KILLED, type SimProcess } from "./sim-process.ts";
import type { World } from "./world.ts";

/** A computer with a name, an address, a clock and a disk. */
export class Host {
  readonly world: World;
  readonly name: string;
  readonly address: string;
  readonly processes: Set<SimProcess> = new Set();
  /** By port, or by the inode of a Unix socket. */
  readonly listeners: Map<unknown, Server> = new Map();
  disk: Disk;
  clockErrorMs: number;
  /** A host without power sends nothing, not even a reset. */
  hasPower = true;
  /** The number of power losses. Each discards the unsent data of all sockets. */
  boots = 0;
  /** When a limited link has sent its queued packets. */
  linkFreeMs = 0;
  /** How long it takes to look up this host's name, and the code of the error if that fails. */
  lookup: { readonly delayMs: number; readonly error?: string } = { delayMs: 0 };

  constructor(world: World, name: string) {
    this.world = world;
    this.name = name;
    this.address = `192.0.2.${world.network.hosts.push(this)}`;
    this.disk = new Disk(world);
    this.clockErrorMs = world.random(`clock of ${name}`).between(-20, 20);
  }

  cutPower(): void {
    this.hasPower = false;
    this.boots++;
    this.processes.forEach((process) => process.exit(KILLED));
    this.disk.losePower();
  }
}
