import type { KvError } from "../errors.ts";
import type { Instance } from "../releases/records/canary-rule.ts";
import type { SettingsSchema } from "./settings-schema.ts";

/** Options of `openSettings`. */
export interface SettingsOptions<T> {
  /** A Standard Schema validator, such as a zod schema. Its defaults fill in missing values. */
  readonly schema: SettingsSchema<T>;
  /** The directory or directories that hold the settings. If several define a key, the last one wins, also as `db.host` over `db/host`. A list is one value. */
  readonly namespace: string | readonly string[];
  /** Follows published releases (see `Releases`) instead of individual key writes. Default false. */
  readonly releases?: boolean | undefined;
  /**
   * With `releases`: the identity of this process, which canary rules match and `Releases.instances`
   * reports. Default: the host name and the IP addresses, without labels.
   */
  readonly instance?: Partial<Instance> | undefined;
  /**
   * The path of a file that caches the last valid settings, for starting while the cluster is unavailable or rejects the login.
   * It has a checksum, and only its owner can read it. It is ignored if a cluster with another ID responds.
   * If no node responds, `connectSettings` ignores a file that was saved with none of its endpoints. Default: none.
   */
  readonly file?: string | undefined;
  /** Milliseconds to wait for the cluster at startup before starting from `file`, or failing without one. Default 5000 with `file`, and 10,000 without. */
  readonly timeoutMs?: number | undefined;
  /** An outage after startup is reported within this many milliseconds. The client sends a read every half of this time. Default 10,000. */
  readonly staleMs?: number | undefined;
  /**
   * Called when a new value is invalid, a namespace does not exist, the cluster is unavailable or the file is
   * unusable. The current settings stay in use. Default: emits a process warning.
   */
  readonly onProblem?: ((problem: KvError) => void) | undefined;
}
