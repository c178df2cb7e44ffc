import { warnOnce } from "@dt/codec/internal";
import { JOB_RULES } from "../queue/job-options.ts";

/** Options of other job queues, and those of a queue handle, with what to use instead. */
const REMEDIES: ReadonlyMap<string, string> = new Map([
  ...Object.keys(JOB_RULES).map(
    (name) => [name, "send the job with topic.queue(name).send"] as const,
  ),
  ...Object.entries({
    'use id with unique: "ignore"': ["jobId", "singletonKey"],
    "use id and unique": ["deduplication", "debounce", "singletonSeconds"],
    "use maxTries": ["attempts", "retryLimit"],
    "use retryMs and maxRetryMs": ["backoff", "retryDelay", "retryBackoff", "retryDelayMax"],
    "use runAt or delayMs": ["startAfter"],
    "use timeoutMs": ["timeout", "expireInSeconds"],
    "use topic.storeSchedule": ["repeat"],
    "use the queue setting keepFinishedMs": ["removeOnComplete", "removeOnFail"],
    "use priority": ["lifo"],
    "it only continues a trace, and a parent job must wait for its steps itself": ["parent"],
    "use key and the queue setting keyConcurrency": ["group"],
    "use the worker option deadLetterTopic": ["deadLetter"],
  }).flatMap(([remedy, names]) => names.map((name) => [name, remedy] as const)),
]);

const MESSAGE_FIELDS: ReadonlySet<string> = new Set(["key", "headers", "partition", "timestampMs"]);
const UNKNOWN = "check its spelling, and that the arguments are send(value, options)";

/** A send ignores unknown fields. Rejecting them would break programs that send the rows of a database. */
export function warnOfIgnored(fields: object): void {
  for (const name in fields) {
    const value: unknown = fields[name as keyof object];
    const isUsed = name === "parent" ? isTraceParent(value) : MESSAGE_FIELDS.has(name);
    if (!isUsed && value !== undefined) {
      const remedy = REMEDIES.get(name);
      warnOnce(
        remedy === undefined
          ? `the unknown option ${name} is ignored; ${UNKNOWN}`
          : `the option ${name} is ignored; ${remedy}`,
        "MqWarning",
      );
    }
  }
}

function isTraceParent(value: unknown): boolean {
  return value === null || (typeof value === "object" && "traceparent" in value);
}
