import { InvalidArgumentError, Option } from "commander";

/** The `--encoding` option of the commands that read documents. */
export function encodingOption(): Option {
  return new Option(
    "--encoding <name>",
    "encoding of the files that have no byte order mark, such as windows-1252 (default: utf-8)",
  ).argParser((name) => {
    try {
      return new TextDecoder(name).encoding;
    } catch {
      throw new InvalidArgumentError("Expected an encoding, such as windows-1252 or utf-16le.");
    }
  });
}
