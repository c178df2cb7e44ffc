// Publishes the npm tarballs of `npm run release` under the owner's names. It builds nothing, and can be repeated.
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { readManifest, root } from "../workspaces.mjs";
import { archive, unarchive } from "./archive.mjs";
import { LIBRARIES, withDependencies } from "./libraries.mjs";
import { rename } from "./rename.mjs";

const USAGE =
  "usage: npm run release:publish -- --name NAME --repository URL --registry URL [--scope @SCOPE] [--from DIR] [--dry-run]";

const scratch = mkdtempSync(join(tmpdir(), "dt-publish-"));
try {
  const options = readOptions();
  // A published version cannot be replaced, so all checks precede the first upload.
  const missing = verifiedTarballs(options.from)
    .map((tarball) => unpack(tarball))
    .map((directory) => ({ directory, manifest: rename(directory, options) }))
    .map(({ directory, manifest: { name, version } }) => ({
      directory,
      version,
      id: `${name}@${version}`,
    }))
    .filter(({ directory, id }) => !isPublished(directory, id, options.registry));
  for (const each of missing) {
    console.log(`${options["dry-run"] ? "would publish" : "publishing"} ${each.id}`);
    if (!options["dry-run"]) {
      publish(each, options.registry);
    }
  }
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

function readOptions() {
  const text = { type: "string", default: "" };
  const from = { type: "string", default: join(root, "release") };
  const options = { name: text, scope: text, repository: text, registry: text, from };
  const { values } = parseArgs({ options: { ...options, "dry-run": { type: "boolean" } } });
  const { name, scope, repository, registry } = values;
  const problems = [
    !/^(?:@[a-z\d][a-z\d_-]*\/)?[a-z\d][a-z\d_-]*$/u.test(name) && "--name must be a package name",
    name === "dt" && "--name cannot be dt, which is an unrelated package on npm",
    LIBRARIES.some((each) => name === `${String(scope)}/${each}`) &&
      "--name is the name of a library",
    !/^(?:@[a-z\d][a-z\d_-]*)?$/u.test(scope) && "--scope must be @ and a name",
    !URL.canParse(repository) && "--repository must be a URL",
    // npm replaces an invalid registry with its default.
    !(/^https?:\/\/[^/]/u.test(registry) && URL.canParse(registry)) &&
      "--registry must be an HTTP or HTTPS URL",
  ].filter(Boolean);
  if (problems.length > 0) {
    throw new Error([...problems, USAGE].join("\n"));
  }
  return values;
}

/** Lists each library after its dependencies, so that an interrupted run leaves only packages that install. */
function verifiedTarballs(directory) {
  const sums = readFileSync(join(directory, "SHA256SUMS"), "utf8");
  const size = (name) => withDependencies([name]).length;
  const libraries = LIBRARIES.toSorted((a, b) => size(a) - size(b)).map(
    (name) => `dt-${name}-${readManifest(join(root, "packages", name)).version}.tgz`,
  );
  return [...libraries, `dt-${readManifest(root).version}.tgz`].map((name) => {
    const file = resolve(directory, name);
    if (!sums.includes(`${hash("sha256", readFileSync(file))}  ${name}\n`)) {
      throw new Error(`${file} does not match SHA256SUMS`);
    }
    return file;
  });
}

function unpack(tarball) {
  const directory = mkdtempSync(join(scratch, "unpacked-"));
  unarchive(tarball, directory);
  return join(directory, "package");
}

/** A prerelease gets the tag `next`. Any other version gets npm's default, `latest`, which npm refuses to move to a lower version. */
function publish({ directory, version, id }, registry) {
  const tarball = `${directory}.tgz`;
  archive(directory, tarball);
  const tag = /^[\d.]+-/u.test(version) ? ["--tag=next"] : [];
  const flags = ["--access=public", "--loglevel=warn", "--color=false", ...tag];
  // npm asks for a one-time password only if its input and output are a terminal.
  const { status, error, stderr } = spawnSync(
    "npm",
    ["publish", tarball, ...flags, ...registryFlags(id, registry)],
    { stdio: ["inherit", "inherit", "pipe"], encoding: "utf8" },
  );
  if (status === 0) {
    process.stderr.write(stderr);
  } else if (!/^npm error code E409$/mu.test(stderr)) {
    throw new Error(`cannot publish ${id}: ${String(error ?? stderr)}`);
  } else if (!isPublished(directory, id, registry)) {
    // A registry can list a version minutes after it has accepted it.
    console.log(
      `${id} is already published, but not listed yet; repeat the command later to compare its files`,
    );
  }
}

/** Throws if the registry has other code under this version. The manual of an unchanged library may differ. */
function isPublished(directory, id, registry) {
  const flags = ["--json", "--prefer-online", `--pack-destination=${directory}/..`];
  const pack = spawnSync("npm", ["pack", id, ...flags, ...registryFlags(id, registry)]);
  if (pack.status !== 0) {
    if (["E404", "ETARGET"].includes(JSON.parse(pack.stdout?.toString() || "{}").error?.code)) {
      return false;
    }
    throw new Error(`cannot look up ${id}: ${String(pack.error ?? pack.stderr)}`);
  }
  const [{ filename }] = Object.values(JSON.parse(pack.stdout));
  const published = unpack(join(directory, "..", filename));
  const diff = spawnSync("diff", ["-rq", "-x", "docs", "-x", "*.md", published, directory]);
  if (diff.status !== 0) {
    throw (
      diff.error ??
      new Error(`${id} is published with other files; raise its version\n${String(diff.stdout)}`)
    );
  }
  console.log(`${id} is already published`);
  return true;
}

/** The registry that an .npmrc sets for a scope overrides `--registry`. */
function registryFlags(id, registry) {
  const scoped = id.startsWith("@") ? [`--${id.split("/")[0]}:registry=${registry}`] : [];
  return [`--registry=${registry}`, ...scoped];
}
