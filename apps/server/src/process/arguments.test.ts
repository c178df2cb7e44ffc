import { describe, expect, it } from "vitest";
import { parseServerCommand } from "./arguments.ts";

describe("the server's command line", () => {
  it("accepts a file and overrides", () => {
    const argv = ["--config", "a.yaml", "--node-id", "3", "--listen", "h:1", "--log-level=warn"];
    expect(parseServerCommand(argv)).toEqual({
      kind: "run",
      file: "a.yaml",
      isCheck: false,
      flags: { nodeId: "3", dataDir: undefined, listen: "h:1", logLevel: "warn" },
    });
  });

  it("accepts --check", () => {
    expect(parseServerCommand(["--config", "a", "--check"])).toMatchObject({ isCheck: true });
  });

  it.each([
    ["no file", []],
    ["an unknown flag", ["--config", "a", "--colour"]],
    ["a flag without its value", ["--config"]],
    ["a repeated flag", ["--config", "a", "--config=b"]],
    ["an extra argument", ["--config", "a", "now"]],
  ])("is invalid with %s", (_name, argv) => {
    expect(parseServerCommand(argv).kind).toBe("wrong");
  });

  it("accepts --help without a file", () => {
    expect(parseServerCommand(["--help"]).kind).toBe("help");
  });
});
