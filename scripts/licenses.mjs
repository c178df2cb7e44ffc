import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { readManifest } from "./workspaces.mjs";

/**
 * Returns the licenses and notices of third-party packages as one text.
 * @param {string[]} directories The packages' directories, which may repeat.
 * @returns {string}
 */
export function licenseNotices(directories) {
  return [...new Set(directories.map(noticeOf))].toSorted((a, b) => (a < b ? -1 : 1)).join("\n");
}

/** @param {string} directory */
function noticeOf(directory) {
  const { name, version, license, repository } = readManifest(directory);
  const texts = readdirSync(directory)
    .filter((file) => /^(?:licen[cs]e|notice|copying|copyright)/i.test(file))
    .map((file) => readFileSync(join(directory, file), "utf8").trim());
  if (texts.length === 0) {
    if (license === undefined || repository === undefined) {
      throw new Error(`cannot ship ${name}, because ${directory} has no license`);
    }
    texts.push(`The package has no license file. See ${repository.url ?? repository}`);
  }
  return `## ${name} - ${version} (${license ?? "see below"})\n\n${texts.join("\n\n")}\n`;
}
