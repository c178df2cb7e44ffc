import { Disk } from "./disk.ts";
import type { World } from "./world.ts";

/** A computer with a name, an address, a clock and a disk. */
export class Host {
  readonly world: World;
  name: string;
  readonly address: string;
  readonly processes: Set<{ kill(): void }> = new Set();
  /** By port, or by the inode of a Unix socket. */
  readonly listeners: Map<unknown, object> = new Map();
  disk: Disk;
  clockErrorMs: number;
  /** A host without power sends nothing, not even a reset. */
  hasPower = true;
  /** The number of power losses. Each discards the unsent data of all sockets. */
  boots = 0;
  /** When a limited link has sent its queued packets. */
  linkFreeMs = 0;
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
    this.processes.forEach((process) => process.kill());
    this.disk.losePower();
  }
}
