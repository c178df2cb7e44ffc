import { metric } from "./definitions.ts";
import type { Family } from "./family.ts";

/** Counts the responses of the HTTP port. */
export class HttpMetrics {
  /** By route, and then by status. */
  readonly #requests = new Map<string, Map<number, number>>();
  readonly #rejections = new Map<string, number>();

  /** `route` is the path in the route table, so the number of series is bounded. */
  count(route: string, status: number, code: string | undefined): void {
    const byStatus = this.#requests.get(route) ?? new Map<number, number>();
    this.#requests.set(route, byStatus.set(status, (byStatus.get(status) ?? 0) + 1));
    if (code !== undefined) {
      this.#rejections.set(code, (this.#rejections.get(code) ?? 0) + 1);
    }
  }

  collect(): Family[] {
    return [
      metric(
        "dt_http_requests_total",
        [...this.#requests].flatMap(([route, byStatus]) =>
          Array.from(byStatus, ([status, value]) => ({ labels: { route, status }, value })),
        ),
      ),
      metric(
        "dt_http_rejections_total",
        Array.from(this.#rejections, ([code, value]) => ({ labels: { code }, value })),
      ),
    ];
  }
}
