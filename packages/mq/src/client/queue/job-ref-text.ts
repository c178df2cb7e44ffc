import type { JobRef } from "./job-info.ts";

const POSITION = /^(\d{1,5})\/(\d{1,15})(?:@(\d{1,5})\/(\d{1,15}))?$/u;

/** `partition/offset`. For a dead job, `@` and the position of its dead letter follow. */
export function formatJobRef({ partition, offset, deadLetter }: JobRef): string {
  return `${partition}/${offset}${deadLetter === undefined ? "" : `@${formatJobRef(deadLetter)}`}`;
}

/** Returns null unless `formatJobRef` could have returned the text. */
export function parseJobRef(text: string): JobRef | null {
  const [, partition, offset, deadPartition, deadOffset] = POSITION.exec(text) ?? [];
  if (partition === undefined) {
    return null;
  }
  const job = { partition: Number(partition), offset: Number(offset) };
  return deadPartition === undefined
    ? job
    : { ...job, deadLetter: { partition: Number(deadPartition), offset: Number(deadOffset) } };
}
