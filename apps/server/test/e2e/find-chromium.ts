import { existsSync } from "node:fs";

/** The path of Chromium, or null if it is not installed. */
export function findChromium(): string | null {
  const files = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];
  return files.find((file) => existsSync(file)) ?? null;
}
