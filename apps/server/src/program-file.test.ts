import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { beforeEach, expect, test } from "vitest";
import { programFile } from "./program-file.ts";

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dt-program-"));
  return () => rmSync(directory, { recursive: true, force: true });
});

function file(name: string, seconds: number, text = ""): string {
  const path = join(directory, name);
  mkdirSync(join(path, ".."), { recursive: true });
  writeFileSync(path, text);
  utimesSync(path, seconds, seconds);
  return pathToFileURL(path).href;
}

test("a program starts from its bundle unless a source was compiled later", () => {
  const module = new URL(file("dist/src/main.js", 10));
  expect(programFile(module)).toBe(module.href);

  const bundle = file("dist/bundle/main.js", 20);
  file("dist/bundle/sources.json", 20, JSON.stringify(["../compiled", "../not-installed"]));
  file("dist/compiled", 15);
  expect(programFile(module)).toBe(bundle);

  file("dist/compiled", 25);
  expect(programFile(module)).toBe(module.href);
});
