import type { World } from "../runtime/world.ts";
import type { Machine } from "./machine.ts";

export interface ActiveFault {
  readonly name: string;
  /** Empty for a fault of a client. */
  readonly victims: readonly Machine[];
}

/** The faults of a run. */
export class FaultLog {
  readonly active: Set<ActiveFault> = new Set();
  /** Since when every client has been served, without a later fault. */
  calmSinceMs: number = Infinity;
  readonly #world: World;
  /** By name. */
  readonly #endedMs = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
  }

  get names(): string[] {
    return Array.from(this.active, ({ name }) => name);
  }

  /** The fault lasts until the result is called. */
  begin(fault: ActiveFault, target: string): () => void {
    const world = this.#world;
    world.tell(`fault: ${fault.name} of ${target}`);
    world.reach(fault.name);
    this.active.add(fault);
    this.calmSinceMs = Infinity;
    return () => {
      world.tell(`healed: ${fault.name} of ${target}`);
      this.active.delete(fault);
      this.#endedMs.set(fault.name, world.nowMs);
    };
  }

  /** Whether a fault of this name, or with null of any name, has been in effect since `startMs`. */
  had(name: string | null, startMs: number): boolean {
    const ended = [...this.#endedMs].flatMap(([each, endMs]) => (endMs >= startMs ? each : []));
    return [...this.names, ...ended].some((each) => each === (name ?? each));
  }
}
