import { ask } from "../api/client.ts";

type Parameters = Readonly<Record<string, string>>;

/** The address is relative, because an application can serve the page under any path. */
function urlOf(parameters: Parameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== "");
  return `jobs.json?${new URLSearchParams(given).toString()}`;
}

export function loadJobs<T>(parameters: Parameters): Promise<T> {
  return ask<T>(urlOf(parameters));
}

/** Resolves with the number of jobs, queues or schedules that the action has changed. */
export async function act(parameters: Parameters): Promise<number> {
  return (await ask<{ readonly count: number }>(urlOf(parameters), { method: "POST" })).count;
}
