import { basename, dirname } from "node:path";
import { createSync, extractSync } from "tar";

/**
 * Archives a staged directory. Root extracts owners and modes as they are, so neither may come from the builder.
 * @param {string} directory
 * @param {string} file
 */
export function archive(directory, file) {
  createSync(
    {
      file,
      cwd: dirname(directory),
      gzip: true,
      portable: true,
      strict: true,
      onWriteEntry: (entry) => {
        entry.mode = (entry.mode & 0o100) === 0 ? 0o644 : 0o755;
      },
    },
    [basename(directory)],
  );
}

/**
 * @param {string} file
 * @param {string} directory It must exist.
 */
export function unarchive(file, directory) {
  extractSync({ file, cwd: directory, strict: true });
}
