import { ask } from "../api/client.ts";

type Parameters = Readonly<Record<string, string>>;

/** The address is relative, because an application can serve the page under any path. */
function addressOf(parameters: Parameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== "");
  return `jobs.json?${new URLSearchParams(given).toString()}`;
}

export function loadJobs<T>(parameters: Parameters): Promise<T> {
  return ask<T>(addressOf(parameters));
}

/** Resolves with the number of jobs, queues or schedules that the action has changed. */
export async function act(parameters: Parameters): Promise<number> {
  return (await ask<{ readonly count: number }>(addressOf(parameters), { method: "POST" })).count;
}
