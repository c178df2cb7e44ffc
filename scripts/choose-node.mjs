import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";

const advice = "or run this with Node 26 or later";
const libraries = "Debian, Ubuntu: apt-get install libatomic1; Fedora: dnf install libatomic";

/**
 * Links a Node binary into node_modules/.bin for the tools: the pinned version or, if that cannot
 * run, `current`. Returns null on success, or instructions for the user.
 */
export function chooseNode(nodeModules, current = process) {
  const link = join(nodeModules, ".bin", "node");
  // npm also puts this directory first on PATH, so a broken link would shadow every working Node.
  rmSync(link, { force: true });
  const pinned = findPinned(nodeModules);
  const problem = pinned === null ? "no Node is pinned for this system" : whyItFails(pinned);
  if (problem !== null && !isNewEnough(current.versions.node)) {
    return `${problem}, ${advice} (this is ${current.versions.node})`;
  }
  symlinkSync(problem === null ? pinned : current.execPath, link);
  return null;
}

/** Only the Node package for this platform is installed. */
export function findPinned(nodeModules) {
  const name = readdirSync(nodeModules).find((each) =>
    /^node-(?:bin-)?(?:linux|darwin)-/.test(each),
  );
  const file = name === undefined ? "" : join(nodeModules, name, "bin", "node");
  return existsSync(file) ? file : null;
}

function whyItFails(pinned) {
  const { status, stderr } = spawnSync(pinned, ["--version"], { encoding: "utf8" });
  if (status === 0) {
    return null;
  }
  return /libatomic/.test(stderr ?? "")
    ? `the pinned Node needs libatomic.so.1: install it (${libraries})`
    : "the pinned Node does not run with this system's C library";
}

function isNewEnough(version) {
  return Number.parseInt(version, 10) >= 26;
}
