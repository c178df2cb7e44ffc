import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { ANY } from "@dt/codec/internal";
import { malformed } from "../../client/client-check.ts";
import { checker } from "../../errors.ts";
import { ownAddresses } from "../instances/own-addresses.ts";

/** An application instance that follows releases. */
export interface Instance {
  /**
   * The hash of the ID decides whether a percentage rule matches, so keep it stable across
   * restarts. Default: the host name.
   */
  readonly id: string;
  /** Default: the machine's external IP addresses. */
  readonly addresses: readonly string[];
  /** Attributes that distinguish instances, such as a zone. Default: none. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Selects instances for a canary release. An instance must match every selector that is set. */
export interface CanaryTarget {
  /** The instance must have all of these labels with the same values. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** The instance must have at least one of these addresses. */
  readonly addresses?: readonly string[] | undefined;
  /** The percentage of instances. The selection is stable, and raising the percentage only adds instances. */
  readonly percent?: number | undefined;
}

/** Assigns a release to the instances that match a target. */
export interface CanaryRule extends CanaryTarget {
  readonly release: number;
}

/** Assigns releases to instances. The first matching rule wins, and `release` applies if none matches. */
export interface Assignment {
  /** The default release, or 0 for none. */
  readonly release: number;
  readonly rules: readonly CanaryRule[];
}

/** Returns the release that an instance should run, or 0 for none. The result is deterministic and needs no request. */
export function resolveRelease(
  namespace: string,
  { release, rules }: Assignment,
  instance: Instance,
): number {
  return rules.find((rule) => matches(namespace, rule, instance))?.release ?? release;
}

/** Whether a target selects an instance. */
export function matches(namespace: string, target: CanaryTarget, instance: Instance): boolean {
  return matchesTraits(target, instance, positionOf(namespace, instance.id));
}

/** `position` is in [0, 100). A percentage selects the positions below it. */
export function matchesTraits(
  { addresses, labels = {}, percent = 100 }: CanaryTarget,
  traits: Omit<Instance, "id">,
  position: number,
): boolean {
  const own = new Map(Object.entries(traits.labels));
  return (
    Object.entries(labels).every(([name, value]) => own.get(name) === value) &&
    (addresses === undefined || addresses.some((each) => traits.addresses.includes(each))) &&
    position < percent
  );
}

/** Returns a number in [0, 100). The hash includes the namespace, so each namespace has different canary instances. */
export function positionOf(namespace: string, id: string): number {
  const hash = createHash("sha256").update(`${namespace}\u0000${id}`).digest();
  return (hash.readUInt32BE(0) / 0x1_0000_0000) * 100;
}

/** Throws for an unknown selector. Stored rules are exempt, because earlier versions stored such fields. */
export function checkNewRule(rule: CanaryRule): void {
  checker.checkOptions(rule, { labels: ANY, addresses: ANY, percent: ANY, release: ANY });
}

/** Throws if the target is empty or invalid, because it would select unintended instances. */
export function checkTarget({ addresses, labels, percent }: CanaryTarget): void {
  const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
  if (percent !== undefined && !(typeof percent === "number" && percent > 0 && percent <= 100)) {
    throw malformed(`percent must be above 0 and at most 100, but is ${String(percent)}`);
  }
  if (addresses !== undefined && !(addresses.length > 0 && addresses.every(isText))) {
    throw malformed("the addresses of a rule must be a non-empty list of non-empty strings");
  }
  if (labels !== undefined && !Object.values(labels).every((value) => typeof value === "string")) {
    throw malformed("the label values of a rule must be strings");
  }
  const count = Object.keys(labels ?? {}).length;
  if (count === 0 && addresses === undefined && percent === undefined) {
    throw malformed("a rule must have labels, addresses or percent");
  }
}

/** Describes this process, with defaults for the omitted fields. */
export function thisInstance({ id, addresses, labels = {} }: Partial<Instance> = {}): Instance {
  return {
    id: id ?? hostname(),
    addresses: addresses ?? ownAddresses(),
    labels,
  };
}
