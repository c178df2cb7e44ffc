export const MISSED_POLICIES = ["latest", "all", "skip"] as const;
/** The limit for a message's key, value and headers. Each occurrence rewrites them in the cluster metadata. */
export const MAX_SCHEDULE_BYTES = 16 << 10;

/** When a stored schedule sends its message. */
export interface ScheduleTiming {
  /** Identifies the schedule in its topic. */
  readonly name: string;
  /** A cron expression with five fields, or six with the seconds first, or a name such as `@daily`. An interval is listed as `@every 90s`. */
  readonly cron: string;
  /**
   * An IANA time zone, such as `Europe/Berlin`. A fixed time that daylight saving skips or repeats occurs
   * once. Default `UTC`.
   */
  readonly timeZone: string;
  /**
   * Which occurrences are sent after the cluster was down: the `latest` one, `all` of the last 7 days, or
   * none that is more than a minute late (`skip`). `all` sends them in order, and at least the latest one.
   * Default `latest`.
   */
  readonly missed: (typeof MISSED_POLICIES)[number];
  /**
   * With `skip`, a work queue ignores an occurrence while the previous one is unfinished. All occurrences then have the
   * unique id `schedule:NAME`. Consumers still receive each one. Default `allow`.
   */
  readonly overlap?: "allow" | "skip" | undefined;
}

/** The state of a stored schedule. */
export interface ScheduleStatus extends ScheduleTiming {
  readonly isPaused: boolean;
  /** The next occurrence, in milliseconds since the epoch. Null if the schedule is paused or has ended. */
  readonly nextMs: number | null;
  /** The occurrence that was sent last, or null. */
  readonly lastMs: number | null;
  /** Why the next occurrence could not be sent yet, or null. */
  readonly lastError: string | null;
}

/** A message in JSON. Its bytes are in base64. */
export interface EncodedMessage {
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
  readonly partition: number;
}

/** The body of the `schedules` command, in JSON. `setExtended` is `set` for a schedule that requires feature level 4. `list` responds with a page of `ListedSchedule`, and the others with a boolean. The response is null for an unknown topic. */
export type ScheduleRequest = { readonly topic: string } & (
  | { readonly action: "list"; readonly after: string }
  | { readonly action: "pause" | "resume" | "remove"; readonly name: string }
  | ({ readonly action: "set" | "setExtended"; readonly message: EncodedMessage } & ScheduleTiming)
);

export interface ListedSchedule extends ScheduleStatus {
  readonly message: EncodedMessage;
}

/** The message of a stored schedule. */
export interface ScheduledMessage {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Readonly<Record<string, Buffer | null>>;
  readonly partition: number;
}

export function decodeMessage({
  key,
  value,
  headers,
  partition,
}: EncodedMessage): ScheduledMessage {
  const decoded = Object.entries(headers).map(([name, text]) => [name, fromBase64(text)] as const);
  return {
    key: fromBase64(key),
    value: fromBase64(value),
    headers: Object.fromEntries(decoded),
    partition,
  };
}

function fromBase64(text: string | null): Buffer | null {
  return text === null ? null : Buffer.from(text, "base64");
}

/** The size that `MAX_SCHEDULE_BYTES` limits. */
export function scheduledBytes(message: EncodedMessage): number {
  const { key, value, headers } = decodeMessage(message);
  const fields = [key, value, ...Object.entries(headers).flat()];
  return fields.reduce((sum, field) => sum + Buffer.byteLength(field ?? ""), 0);
}
