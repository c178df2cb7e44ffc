import { fileURLToPath } from "node:url";
import { Validator } from "@seriousme/openapi-schema-validator";
import * as z from "zod";
import type { Asked } from "./monitored-nodes.ts";

interface Parameter {
  readonly name: string;
  readonly in: string;
}

interface Media {
  readonly schema?: z.core.JSONSchema.JSONSchema;
}

type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>;

interface Operation {
  readonly operationId: string;
  readonly parameters?: readonly Parameter[];
  readonly responses: Readonly<
    Record<string, { readonly content: Readonly<Record<string, Media>> } | undefined>
  >;
}

const FILE = fileURLToPath(new URL("../../../../docs/openapi.yaml", import.meta.url));

/** Checks a node's responses against the OpenAPI description. */
export class OpenApiPage {
  readonly #paths: Paths;
  /** The `operationId status` of each response that matched the description. */
  readonly #seen = new Set<string>();

  constructor(paths: Paths) {
    this.#paths = paths;
  }

  /** Rejects if the description is not valid OpenAPI. */
  static async read(): Promise<OpenApiPage> {
    const validator = new Validator();
    const { valid, errors } = await validator.validate(FILE);
    if (!valid) {
      throw new Error(`${FILE}: ${JSON.stringify(errors)}`);
    }
    return new OpenApiPage(validator.resolveRefs()["paths"] as Paths);
  }

  /** The described responses that were not seen, for the paths with this prefix. */
  unseen(start: string): string[] {
    return Object.entries(this.#paths)
      .filter(([path]) => path.startsWith(start))
      .flatMap(([, methods]) => Object.values(methods))
      .flatMap(({ operationId, responses }) =>
        operationId === undefined
          ? []
          : Object.keys(responses).map((status) => `${operationId} ${status}`),
      )
      .filter((name) => !this.#seen.has(name));
  }

  /** Throws if the response does not match the description. */
  check(method: string, url: string, { status, type, body }: Omit<Asked, "headers">): void {
    const [path = "", query = ""] = url.split("?");
    const operation = Object.entries(this.#paths)
      .filter(([template]) => `${path}/`.startsWith(template.replace(/\{.*/u, "")))
      .map(([, methods]) => methods[method.toLowerCase()])
      .find((found) => found !== undefined);
    if (operation === undefined) {
      if (status !== 404 && status !== 405) {
        throw new Error(`${method} ${path} is not described, and gave ${status}`);
      }
      return;
    }
    const { operationId, responses, parameters = [] } = operation;
    const names = new Set(parameters.map(({ name }) => name));
    const unknown = [...new URLSearchParams(query).keys()].filter((name) => !names.has(name));
    if (unknown.length > 0 && status < 400) {
      throw new Error(`${operationId} takes ${unknown.join()}, which is not described`);
    }
    const response = responses[status] ?? responses["default"];
    const media = response?.content[type.split(";")[0] ?? ""];
    if (media === undefined) {
      throw new Error(`${operationId} gave ${status} as ${type}, which is not described`);
    }
    if (media.schema !== undefined) {
      z.fromJSONSchema(media.schema).parse(JSON.parse(body));
    }
    this.#seen.add(`${operationId} ${responses[status] === undefined ? "default" : status}`);
  }
}
