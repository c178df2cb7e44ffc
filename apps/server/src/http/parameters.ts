import { HttpError } from "./http-error.ts";

/**
 * A request's query parameters. Unknown ones are rejected, because a misspelled name would silently drop a condition.
 */
export class Parameters {
  readonly #given: URLSearchParams;
  readonly #unknown: Set<string>;

  constructor(given: URLSearchParams) {
    this.#given = given;
    this.#unknown = new Set(given.keys());
  }

  /** Accepts `?name` and `?name=true`. */
  flag(name: string): boolean {
    const text = this.text(name);
    if (text !== null && !["", "true", "false"].includes(text)) {
      throw new HttpError("DT_HTTP_REQUEST", `${name}: must be true or false`);
    }
    return text !== null && text !== "false";
  }

  integer(name: string): number | null {
    const text = this.text(name);
    const value = Number(text);
    if (text !== null && !(/^\d+$/u.test(text) && Number.isSafeInteger(value))) {
      throw new HttpError("DT_HTTP_REQUEST", `${name}: must be a non-negative integer`);
    }
    return text === null ? null : value;
  }

  text(name: string): string | null {
    const [text = null, ...more] = this.#given.getAll(name);
    this.#unknown.delete(name);
    if (more.length > 0) {
      throw new HttpError("DT_HTTP_REQUEST", `${name}: given twice`);
    }
    return text;
  }

  /** Returns all values of a parameter that may be repeated. */
  texts(name: string): string[] {
    this.#unknown.delete(name);
    return this.#given.getAll(name);
  }

  /** Rejects unknown parameters. Call it after all parameters have been read. */
  finish(): void {
    const [first] = this.#unknown;
    if (first !== undefined) {
      throw new HttpError("DT_HTTP_REQUEST", `${first}: unknown parameter`);
    }
  }
}
