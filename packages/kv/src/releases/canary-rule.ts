import { createHash } from "node:crypto";
import { hostname, networkInterfaces } from "node:os";
import { malformed } from "../client/client-check.ts";

/** A program that follows releases. */
export interface Instance {
  /** Decides by its hash whether it is among some percent: one that stays the same over restarts. Default: the host's name. */
  readonly id: string;
  /** Default: those of the machine. */
  readonly addresses: readonly string[];
  /** Whatever tells instances apart, such as a zone. Default: none. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Some of the instances: those for which everything holds that is given here. */
export interface CanaryTarget {
  /** All of these have the instance's values. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** One of these is the instance's. */
  readonly addresses?: readonly string[] | undefined;
  /** So many of a hundred, the same ones each time; with more percent, these and others. */
  readonly percent?: number | undefined;
}

export interface CanaryRule extends CanaryTarget {
  readonly release: number;
}

/** Who is to run what: the first rule that an instance matches counts, else `release`. */
export interface Assignment {
  /** 0 for none. */
  readonly release: number;
  readonly rules: readonly CanaryRule[];
}

/** The release that an instance is to run, 0 for none. Every client finds the same, since it asks nobody. */
export function resolveRelease(
  namespace: string,
  { release, rules }: Assignment,
  instance: Instance,
): number {
  return rules.find((rule) => matches(namespace, rule, instance))?.release ?? release;
}

function matches(
  namespace: string,
  { addresses, labels = {}, percent }: CanaryTarget,
  instance: Instance,
): boolean {
  const own = new Map(Object.entries(instance.labels));
  return (
    Object.entries(labels).every(([name, value]) => own.get(name) === value) &&
    (addresses === undefined || addresses.some((each) => instance.addresses.includes(each))) &&
    (percent === undefined || shareOf(namespace, instance.id) * 100 < percent)
  );
}

/** From 0 up to 1. Each namespace begins with other instances, so that not the same ones try everything first. */
function shareOf(namespace: string, id: string): number {
  const hash = createHash("sha256").update(`${namespace}\u0000${id}`).digest();
  return hash.readUInt32BE(0) / 0x1_0000_0000;
}

/** Throws for a target that says nothing, or nonsense: it would hit other instances than were meant. */
export function checkTarget({ addresses, labels, percent }: CanaryTarget): void {
  const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
  if (percent !== undefined && !(typeof percent === "number" && percent > 0 && percent <= 100)) {
    throw malformed(`${String(percent)} is not a number of percent above 0, up to 100`);
  }
  if (addresses !== undefined && !(addresses.length > 0 && addresses.every(isText))) {
    throw malformed("the addresses of a rule are texts, one at least");
  }
  if (labels !== undefined && !Object.values(labels).every((value) => typeof value === "string")) {
    throw malformed("the labels of a rule are texts");
  }
  const count = Object.keys(labels ?? {}).length;
  if (count === 0 && addresses === undefined && percent === undefined) {
    throw malformed("a rule names labels, addresses or percent");
  }
}

/** This process, as far as it is not told otherwise. */
export function thisInstance({ id, addresses, labels = {} }: Partial<Instance> = {}): Instance {
  return {
    id: id ?? hostname(),
    addresses: addresses ?? ownAddresses(),
    labels,
  };
}

function ownAddresses(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal }) => !internal)
    .map(({ address }) => address);
}
