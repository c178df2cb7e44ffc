import type {
  Difference,
  Differences,
  Hits,
  Namespace,
  Namespaces,
  Target,
} from "../api/responses.ts";
import { ask, keyPath } from "../api/client.ts";

type Edit =
  | { readonly op: "put"; readonly key: string; readonly value: string }
  | { readonly op: "delete"; readonly key: string };

export type Action =
  | { readonly action: "edit"; readonly edits: readonly Edit[] }
  | { readonly action: "discard"; readonly seen: string }
  | {
      readonly action: "publish";
      readonly seen: string;
      readonly comment: string;
      readonly only?: Target;
    }
  | {
      readonly action: "assign";
      readonly seen: string;
      readonly comment: string;
      readonly release: number;
      readonly only?: Target;
    };

/** Runs an action and refreshes the namespace. Resolves with whether the action succeeded. */
export type Run = (action: Action) => Promise<boolean>;

export async function listNamespaces(): Promise<readonly string[]> {
  const { namespaces } = await ask<Namespaces>("/console/config/");
  return namespaces;
}

export function readNamespace(name: string): Promise<Namespace> {
  return ask(`/console/config/${keyPath(name)}`);
}

export function act(name: string, action: Action): Promise<Namespace> {
  return ask(`/console/config/${keyPath(name)}`, { method: "POST", body: JSON.stringify(action) });
}

export async function compareReleases(
  name: string,
  from: number,
  to: number,
): Promise<readonly Difference[]> {
  const path = `/console/config/${keyPath(name)}?from=${from}&to=${to}`;
  return (await ask<Differences>(path)).differences;
}

/** Returns the ids of the running instances that a rule would select. */
export async function findHits(name: string, only: Target): Promise<readonly string[]> {
  const target = encodeURIComponent(JSON.stringify(only));
  const path = `/console/config/${keyPath(name)}?only=${target}`;
  return (await ask<Hits>(path)).hits;
}

export function targetText({ labels = {}, addresses, percent }: Target): string {
  return [
    ...Object.entries(labels).map(([name, value]) => `${name}=${value}`),
    ...(addresses === undefined ? [] : [addresses.join(" or ")]),
    ...(percent === undefined ? [] : [`${percent} %`]),
  ].join(", ");
}

/** Parses labels, addresses and a percentage, such as "zone=eu 10.0.0.5 20%". Returns null for empty input. */
export function parseTarget(text: string): Target | null {
  const words = text.split(/[\s,]+/u).filter((word) => word !== "");
  const labels = words.filter((word) => word.includes("=")).map((word) => word.split(/=(.*)/u, 2));
  const percent = words.find((word) => word.endsWith("%"));
  const addresses = words.filter((word) => !word.includes("=") && !word.endsWith("%"));
  return words.length === 0
    ? null
    : {
        ...(labels.length === 0
          ? {}
          : { labels: Object.fromEntries(labels) as Record<string, string> }),
        ...(addresses.length === 0 ? {} : { addresses }),
        ...(percent === undefined ? {} : { percent: Number(percent.slice(0, -1)) }),
      };
}
