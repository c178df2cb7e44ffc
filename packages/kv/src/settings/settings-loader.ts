import { createHash } from "node:crypto";
import type { InstanceReport } from "../releases/records/release-records.ts";
import { toEntries } from "../releases/values/stored-values.ts";
import { checkSettings } from "./check-settings.ts";
import type { CopyOrigin, KeptSettings } from "./settings-file.ts";
import type { SettingsSchema } from "./settings-schema.ts";

/** The values of each namespace, and the releases that they come from. */
export type SettingsContent = Pick<KeptSettings, "layers" | "releases" | "secrets" | "schemas">;

/** The wave of a rollout that includes this instance. */
export interface Wave {
  readonly id: string;
  readonly healthyMs: number;
  reportHealth(health: InstanceReport["health"]): void;
}

/** The circumstances in which content is loaded. */
export interface Loading {
  /** Set if one of the releases is still rolling out. Of several waves, it is the shortest. */
  readonly wave?: Wave | undefined;
  /** This is the start, and the local file has other content or a rejection. Success or failure changes the file. */
  readonly isTrial: boolean;
  /** The content replaces a rejected release, and has run before. */
  readonly isRevert?: boolean;
  /** Resolves when other releases are assigned. The loader may then fail with the cause `Superseded`. */
  readonly superseded?: Promise<void>;
  /** Reports that the program no longer runs its previous releases. The report lasts until the load ends. */
  readonly reportStart?: () => void;
}

/** Replaces the validation of `Settings`. It is for `dt config`, and can change in any release. */
export interface SettingsLoader<T> {
  load(content: SettingsContent, loading: Loading): Promise<T>;
  /** Identifies the program. A rejection in the local file applies only to the program that made it. */
  readonly program?: string;
  /** Is recorded in the local file. */
  readonly origin?: Omit<CopyOrigin, "clusterId"> | undefined;
  /** Loads the content again this long after a failure, and then at growing intervals. Default: never. */
  readonly retryMs?: number;
  /** See `InstanceReport`. Default: none. */
  readonly formats?: readonly string[];
  /** The process is not listed as an instance. */
  readonly isHidden?: boolean;
  /** Called once for each namespace in which the instance is not listed, because it may not write `key`. */
  readonly onUnlisted?: (key: string) => void;
}

/** Returns the default loader, which validates the content. */
export function schemaLoader<T>(schema: SettingsSchema<T>): SettingsLoader<T> {
  return { load: ({ layers, secrets }) => checkSettings(schema, layers, secrets) };
}

/** The cause of a loader's error if the content must not be loaded again, as after `Settings.reject`. */
export class LastingRejection extends Error {
  override readonly name = "LastingRejection" as const;
}

/** The cause of a loader's error if it has abandoned the content for a later assignment. The content is not rejected. */
export class Superseded extends Error {
  override readonly name = "Superseded" as const;
}

/** Identifies content in a rejection. */
export function hashContent({ layers, releases }: SettingsContent, program: string = ""): string {
  const text = JSON.stringify([program, releases, layers.map(toEntries)]);
  return createHash("sha256").update(text).digest("hex");
}
