import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("../src/site/main.js", import.meta.url));
const API = "/** A client. */\nexport declare class Client { call(): void }\n";
const SOURCE = "../../packages/rpc/src/index.ts";

/** Builds the site of a small repository with one guide. */
function build(
  guide: string,
  api = API,
): { status: number | null; output: string; read: (page: string) => string } {
  const root = scratchDirectory();
  const files = {
    "package.json": JSON.stringify({
      name: "dt",
      exports: { "./rpc": { types: "./packages/rpc/dist/index.d.ts" } },
    }),
    "packages/rpc/dist/index.d.ts": api,
    "packages/rpc/src/index.ts": api,
    "README.md": "# dt\n",
    "docs/install.md": "# Install\n\n## Linux\n",
    "docs/guides/calls.md": `# Calls\n\n${guide}\n`,
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN], {
    cwd: root,
    encoding: "utf8",
  });
  return {
    status,
    output: stdout + stderr,
    read: (page) => readFileSync(join(root, "site", page), "utf8"),
  };
}

test("lists a page that nothing links to, and links it to other pages and to the API", () => {
  const { status, output, read } = build(
    `In [0, 8).\n\n## Links\n\n[Linux](../install.md#linux) [\`Client.call\`](${SOURCE})\n\n\`\`\`ts title="a.mts"\n1;\n\`\`\``,
  );
  expect({ status, output }).toEqual({ status: 0, output: expect.not.stringContaining("warning") });
  expect(read("documents/Guides.html")).toContain('href="Guides.Calls.html"');
  const page = read("documents/Guides.Calls.html");
  expect(page).toContain('<h2 id="links"');
  expect(page).toContain('href="Install.html#linux"');
  expect(page).toContain('href="../classes/dt_rpc.Client.html#call"');
  expect(page).toContain('<div class="code-title">a.mts</div>');
});

test("fails on a link to a missing heading", () => {
  const { status, output } = build("[BSD](../install.md#bsd) [top](#top)");
  expect(status).toBe(1);
  expect(output).toContain("Install.html#bsd");
  expect(output).toContain("Guides.Calls.html#top");
});

test("reports links to a missing file, name or method, and a name without a doc comment", () => {
  const links = ["[gone](gone.md)", `[\`Server\`](${SOURCE})`, `[\`Client.send\`](${SOURCE})`];
  const { status, output } = build(links.join(" "), `${API}export declare const bare: 1;`);
  expect(status).toBe(1);
  for (const link of links) {
    expect(output).toContain(`docs/guides/calls.md has a broken link: ${link}`);
  }
  expect(output).toContain("dt/rpc: bare needs a doc comment");
});
