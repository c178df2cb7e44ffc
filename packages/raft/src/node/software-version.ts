import { readFileSync } from "node:fs";

let version: string | null = null;

/** This package's version, for upgrade hints. Empty in a bundle that has no package.json. */
export function softwareVersion(): string {
  version ??= readVersion();
  return version;
}

function readVersion(): string {
  try {
    const manifest: unknown = JSON.parse(
      readFileSync(new URL("../../../package.json", import.meta.url), "utf8"),
    );
    const isManifest = typeof manifest === "object" && manifest !== null && "version" in manifest;
    return isManifest ? String(manifest.version) : "";
  } catch {
    return "";
  }
}
