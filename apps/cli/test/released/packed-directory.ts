import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

interface PackedFile {
  readonly path: string;
  readonly mode: number;
  readonly base64: string;
}

/** A data directory as one small file: segments are mostly zeros. Sockets, the lock and the reserved space are left out. */
export function packDirectory(directory: string): Buffer {
  const files: PackedFile[] = [];
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && entry.name !== "LOCK" && entry.name !== "reserve") {
      const file = join(entry.parentPath, entry.name);
      files.push({
        path: file.slice(directory.length + 1),
        mode: statSync(file).mode & 0o777,
        base64: readFileSync(file).toString("base64"),
      });
    }
  }
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  return gzipSync(JSON.stringify(files), { level: 9 });
}

export function unpackDirectory(packed: Buffer, directory: string): void {
  const files = JSON.parse(gunzipSync(packed).toString("utf8")) as readonly PackedFile[];
  for (const { path, mode, base64 } of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, Buffer.from(base64, "base64"), { mode });
  }
}
