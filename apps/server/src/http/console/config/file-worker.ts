// The program of the thread that file-thread.ts starts. Other modules import only its types.
import { parentPort, workerData } from "node:worker_threads";
import { packValues, unpackValues, type PackedValues } from "@dt/kv/internal";
import { buildTree } from "../../../documents/build-tree.ts";
import { flattenTree } from "../../../documents/flatten-tree.ts";
import { joinDocuments, readTrees } from "../../../documents/read-tree.ts";
import { startReading, type Reading } from "../../../documents/reading.ts";
import { toValues } from "../../../documents/release-values.ts";
import { formatOfFile, type TreeFormat } from "../../../documents/source-format.ts";
import { byProfile } from "../../../documents/spring/spring-profiles.ts";
import { isTreeList, isTreeMap } from "../../../documents/tree.ts";
import { writeTree } from "../../../documents/write-tree.ts";

export interface WriteJob {
  readonly values: PackedValues;
  readonly format: TreeFormat;
}

export interface ReadJob {
  /** The file's name, which selects the format. */
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly keySeparator: string | null;
}

export interface FileResult {
  readonly text: string;
  readonly values: PackedValues;
  readonly problems: readonly string[];
  readonly notes: readonly string[];
}

const MAX_KEYS = 50_000;
/** Aliases can expand a small file. */
const MAX_BYTES = 2 << 20;
const MAX_MESSAGES = 20;

const job = workerData as WriteJob | ReadJob;
const reading = startReading([], {
  keepsTypes: true,
  keySeparator: "name" in job ? job.keySeparator : null,
});
const result: FileResult = {
  text: "name" in job ? "" : write(job, reading),
  values: "name" in job ? await read(job, reading) : [],
  problems: reading.problems
    .slice(0, MAX_MESSAGES)
    .map(({ path, message }) => (path === "" ? message : `${path}: ${message}`)),
  notes: reading.notes.slice(0, MAX_MESSAGES),
};
parentPort?.postMessage(result, []);

/** Reading this text returns the same keys and bytes. */
function write({ values, format }: WriteJob, { problems }: Reading): string {
  const nodes = Array.from(unpackValues(values), ([key, value]) => ({ key, value }));
  return writeTree(buildTree(nodes, "", problems), format, problems);
}

async function read({ name, bytes }: ReadJob, state: Reading): Promise<PackedValues> {
  const reject = (message: string): PackedValues => {
    state.problems.push({ path: "", message });
    return [];
  };
  const documents = readTrees(bytes, formatOfFile(name) ?? "yaml", state, true);
  // A single document keeps its condition, which Spring evaluates.
  if (
    documents.length > 1 &&
    byProfile(
      [name],
      "",
      false,
    )([name])(name, documents, state).some(({ profile }) => profile !== "")
  ) {
    return reject(
      "the file has documents for Spring profiles; publish it with dt config publish --from",
    );
  }
  const tree = joinDocuments(documents, state) ?? null;
  if (state.problems.length > 0) {
    return [];
  }
  if (!isTreeMap(tree) && !isTreeList(tree)) {
    return reject("the file has no settings");
  }
  const nodes = flattenTree(tree, "", state.problems);
  const size = nodes.reduce(
    (sum, node) => sum + node.key.length + (node.kind === "value" ? node.value.length : 0),
    0,
  );
  return nodes.length > MAX_KEYS || size > MAX_BYTES
    ? reject(`the file has more than ${MAX_KEYS} settings or ${MAX_BYTES} bytes`)
    : packValues(toValues(nodes));
}
