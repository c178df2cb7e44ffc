import type { Acted, Namespace, Target } from "../api/responses.ts";
import { ask, urlFor, type ApiError } from "../api/client.ts";

type Edit =
  | { readonly op: "put"; readonly key: string; readonly value: string }
  | { readonly op: "delete"; readonly key: string };

type Action =
  | {
      readonly action: "edit";
      readonly seen: string;
      readonly edits: readonly Edit[];
      readonly secrets?: readonly string[];
    }
  | {
      readonly action: "file";
      readonly seen: string;
      readonly name: string;
      readonly base64: string;
      readonly keySeparator?: string | undefined;
      readonly isImport: boolean;
    }
  | { readonly action: "discard"; readonly seen: string }
  | { readonly action: "stop"; readonly release: number }
  | (Proposal & { readonly action: "publish" | "assign"; readonly comment: string });

/** A rollout of a release, or without `release` of the draft. */
export interface Proposal {
  readonly seen: string;
  readonly release?: number | undefined;
  readonly only?: Target | undefined;
  readonly replace?: boolean | undefined;
  readonly rolling?: { readonly healthyMs: number } | undefined;
}

/** Runs an action and refreshes the namespace. Resolves with whether the action succeeded, after the user has decided any conflict. */
export type Run = (action: Action) => Promise<boolean>;

/** What every part of a namespace's page receives. */
export interface PartProps {
  readonly namespace: Namespace;
  readonly reveal: boolean;
  readonly run: Run;
  /** The error of the last action. */
  readonly error?: ApiError | null;
}

export function urlOf(name: string, parameters: Readonly<Record<string, unknown>> = {}): string {
  const texts = Object.entries(parameters).map(
    ([key, value]) => [key, JSON.stringify(value)] as const,
  );
  return urlFor("/console/config/", name, Object.fromEntries(texts));
}

/** `accepted` is the state of a conflict in which the user has chosen their own values. */
export function act(
  name: string,
  action: Action,
  reveal: boolean,
  accepted?: string,
): Promise<Acted> {
  return ask(urlOf(name, { reveal }), {
    method: "POST",
    body: JSON.stringify({ ...action, accepted }),
  });
}

const NUMERIC = new Intl.Collator("en", { numeric: true });

/** Sorts `web-2` before `web-10`. */
export function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  return NUMERIC.compare(a.id, b.id);
}

export function releaseName(release: number): string {
  return release === 0 ? "no release" : `release ${release}`;
}

export function targetText({ labels = {}, addresses, percent }: Target): string {
  return [
    ...Object.entries(labels).map(([name, value]) => `${name}=${value}`),
    ...(addresses === undefined ? [] : [addresses.join(" or ")]),
    ...(percent === undefined ? [] : [`${percent} %`]),
  ].join(", ");
}

/**
 * Parses labels, addresses and a percentage, such as "zone=eu 10.0.0.5 20%". Returns the problem of invalid input.
 * An address must be an IP address or one of `known`.
 */
export function parseTarget(text: string, known: readonly string[]): Target | string {
  const words = text.replaceAll(/\s+%/gu, "%").match(/[^\s,]+/gu) ?? [];
  let target: Target = {};
  for (const word of words) {
    const [name = "", value] = word.split(/=(.*)/u);
    const { labels = {}, addresses = [] } = target;
    if (value !== undefined) {
      if (name === "" || Object.hasOwn(labels, name)) {
        return `${word}: each label needs a name of its own.`;
      }
      target = { ...target, labels: { ...labels, [name]: value } };
    } else if (word.endsWith("%")) {
      const percent = Number(word.slice(0, -1));
      if (!(percent > 0 && percent <= 100) || target.percent !== undefined) {
        return `${word}: give one percentage, above 0 and at most 100.`;
      }
      target = { ...target, percent };
    } else if (known.includes(word) || isIpAddress(word)) {
      target = { ...target, addresses: [...addresses, word] };
    } else {
      return `${word} is not an IP address, a label or a percentage.`;
    }
  }
  return words.length === 0 ? "Enter a label, an address or a percentage." : target;
}

function isIpAddress(text: string): boolean {
  const parts = text.split(".");
  return text.includes(":")
    ? URL.canParse(`http://[${text}]`)
    : parts.length === 4 &&
        parts.every((part) => /^(?:0|[1-9]\d*)$/u.test(part) && Number(part) < 256);
}
