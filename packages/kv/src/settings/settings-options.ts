import type { KvError } from "../errors.ts";
import type { Instance } from "../releases/canary-rule.ts";
import type { SettingsSchema } from "./settings-schema.ts";

export interface SettingsOptions<T> {
  /** Of zod or any other validator with a Standard Schema; its defaults fill in what is not stored. */
  readonly schema: SettingsSchema<T>;
  /** The directory that has the settings; of several, the last one counts that has a key. */
  readonly namespace: string | readonly string[];
  /** Follow what is published in the namespaces, see `Releases`, instead of keys as they are written. Default false. */
  readonly releases?: boolean | undefined;
  /** With `releases`: what rules may go by, and others see of this process. */
  readonly instance?: Partial<Instance> | undefined;
  /** Where to keep the last good settings for a start without the cluster. Default: nowhere. */
  readonly file?: string | undefined;
  /** Milliseconds to wait for the cluster at the start, before the file or the defaults take its place. Default 5000. */
  readonly timeoutMs?: number | undefined;
  /**
   * Told when a new value is invalid, when the cluster is away, and when the file cannot be used; the settings stay as they
   * are. Default: a warning of the process.
   */
  readonly onProblem?: ((problem: KvError) => void) | undefined;
}
