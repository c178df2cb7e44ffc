import type { Work } from "../replica/effect-log.ts";
import { migrationCapability } from "../replica/capabilities.ts";
import type { Migration } from "../replica/backend.ts";
import { importedBytes } from "../sqlite/import-database.ts";

/** How long the members wait for a leader that runs a migration, unless it has taken longer before. */
export const MIGRATION_MS = 300_000;
/** The leader runs the work, then applies it, and then the followers do. */
const RUNS = 4;
/** A pause of the machine also makes a method look slow, so it is forgotten after this time. */
const REMEMBERED_MS = 600_000;

/** The slowest import that the members wait for. */
const IMPORT_BYTES_PER_MS = 1000;

/** How long the members wait for the migrations among these capabilities. */
export function migrationMs(
  migrations: readonly Migration[],
  capabilities: readonly string[],
): number {
  const listed = migrations.filter((each, at) =>
    capabilities.includes(migrationCapability(each, at)),
  );
  const bytes = listed.reduce((sum, each) => sum + importedBytes(each), 0);
  return listed.length === 0 ? 0 : MIGRATION_MS + bytes / IMPORT_BYTES_PER_MS;
}

/** Remembers which methods have blocked this node for long, so that it can postpone elections before it runs them again. */
export class LongWork {
  readonly #slow = new Map<string, { readonly ms: number; readonly untilMs: number }>();

  note(name: string, ms: number, nowMs: number): void {
    const longest = Math.max(ms, this.#slow.get(name)?.ms ?? 0);
    this.#slow.set(name, { ms: longest, untilMs: nowMs + REMEMBERED_MS });
  }

  /** How long to postpone elections for this work; 0 if it is not known to be slow. */
  pauseMs(work: Work, clock: { nowMs(): number }): number {
    const slow = this.#slow.size === 0 ? undefined : this.#slow.get(work.name);
    if (slow !== undefined && clock.nowMs() > slow.untilMs) {
      this.#slow.delete(work.name);
    }
    return Math.max(RUNS * (slow?.ms ?? 0), work.expectedMs ?? 0);
  }
}
