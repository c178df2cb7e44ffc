import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ServerError } from "@dt/cluster";
import { errorCodeOf } from "@dt/codec/internal";
import * as z from "zod";

const NAME = "cluster.json";

const SCHEMA = z.object({
  clusterId: z.string().min(1),
  nodes: z
    .array(
      z.object({
        nodeId: z.int().min(1),
        host: z.string().min(1),
        port: z.int().min(1),
        /** The node was added after the cluster was created. */
        joins: z.boolean().optional(),
      }),
    )
    .min(1),
  /** The number of zones, if the nodes have any. */
  zones: z.int().min(1).optional(),
  /** The highest node id ever used, because ids are never reused. Default: the highest in `nodes`. */
  lastNodeId: z.int().min(1).optional(),
});

/** The file that a launcher writes to its cluster's directory: the cluster id, and the nodes' last addresses. */
export type ClusterDescription = z.output<typeof SCHEMA>;

/**
 * Reads the description of the local cluster in a directory. Returns null if there is none. Throws
 * DT_SERVER_CLUSTER_FILE.
 */
export function readClusterFile(directory: string): ClusterDescription | null {
  checkDirectory(directory);
  const file = join(directory, NAME);
  try {
    return SCHEMA.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") {
      return null;
    }
    throw new ServerError({ code: "DT_SERVER_CLUSTER_FILE", file }, { cause: error });
  }
}

/** Throws DT_SERVER_OPTION unless `directory` is a string. */
export function checkDirectory(directory: unknown): void {
  if (typeof directory !== "string") {
    const expected = "the path of a directory";
    const fault = { option: "directory", expected, value: NaN, max: NaN };
    throw new ServerError({ code: "DT_SERVER_OPTION", ...fault });
  }
}

export function writeClusterFile(directory: string, description: ClusterDescription): void {
  const file = join(directory, NAME);
  const temporary = `${file}.tmp`;
  writeFileSync(temporary, `${JSON.stringify(description, null, 2)}\n`);
  renameSync(temporary, file);
}
