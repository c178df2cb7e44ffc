const QUEUE_ONLY = [
  "priority",
  "unique",
  "keepResult",
  "runAt",
  "maxTries",
  "retryMs",
  "maxRetryMs",
  "timeoutMs",
];

/** Options of other job queues, and those of a queue handle, with what to use instead. */
const REMEDIES: ReadonlyMap<string, string> = new Map([
  ...QUEUE_ONLY.map((name) => [name, "send the job with topic.queue(name).send"] as const),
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
    "use key and the queue setting keyConcurrency": ["group"],
    "use the worker option deadLetterTopic": ["deadLetter"],
  }).flatMap(([remedy, names]) => names.map((name) => [name, remedy] as const)),
]);

const warned = new Set<string>();

/** Emits a process warning, unless this process has emitted it before. */
export function warnOnce(message: string): void {
  if (!warned.has(message)) {
    warned.add(message);
    process.emitWarning(message, "MqWarning");
  }
}

/** A send ignores unknown fields, so that a row of a database can be a message. These fields are probably meant as options. */
export function warnOfIgnored(fields: object): void {
  for (const name in fields) {
    const remedy = REMEDIES.get(name);
    if (remedy !== undefined && fields[name as keyof object] !== undefined) {
      warnOnce(`the option ${name} is ignored; ${remedy}`);
    }
  }
}
