import { parseAddress } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { InvalidArgumentError } from "commander";
import { repeatable, type Collector } from "./repeated-options.ts";

/** Parses a node id and its advertised address, such as `4=10.0.0.4:7104`. */
export function parseMember(text: string): Member {
  const at = text.indexOf("=");
  const nodeId = at < 0 ? Number.NaN : Number(text.slice(0, at));
  const address = at < 0 ? null : parseAddress(text.slice(at + 1));
  if (!Number.isSafeInteger(nodeId) || nodeId < 1 || address === null) {
    throw new InvalidArgumentError("Expected id=host:port.");
  }
  return { nodeId, host: address.host, port: address.port };
}

export const collectMembers: Collector<readonly Member[]> = repeatable((text, before = []) => [
  ...before,
  parseMember(text),
]);

export function parseNodeId(text: string): number {
  return parsePositive(text, "Expected a node id.");
}

export function positiveInteger(text: string): number {
  return parsePositive(text, "Expected a positive integer.");
}

export function wholeNumber(text: string): number {
  const value = Number(text);
  if (!/^\d+$/u.test(text) || !Number.isSafeInteger(value)) {
    throw new InvalidArgumentError("Expected a non-negative integer.");
  }
  return value;
}

export function nonEmptyText(text: string): string {
  if (text === "") {
    throw new InvalidArgumentError("Expected a non-empty text.");
  }
  return text;
}

function parsePositive(text: string, problem: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new InvalidArgumentError(problem);
  }
  return value;
}

/** Collects a repeatable `name=value` option. */
export const appendPair: Collector<Readonly<Record<string, string>>> = repeatable(
  (text, before = {}) => {
    const at = text.indexOf("=");
    if (at < 1) {
      throw new InvalidArgumentError("Expected name=value.");
    }
    const name = text.slice(0, at);
    if (Object.hasOwn(before, name)) {
      throw new InvalidArgumentError(`The name ${name} is given more than once.`);
    }
    return { ...before, [name]: text.slice(at + 1) };
  },
);

/** Collects the values of a repeatable option. */
export const append: Collector<readonly string[]> = repeatable((text, before = []) => [
  ...before,
  text,
]);

export function splitList(text: string): string[] {
  return text.split(",").map((each) => each.trim());
}
