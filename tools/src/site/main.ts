// Builds the manual and the API reference of the repository in the current directory as one site, in site/.
// It fails on a broken link, and on a public name without a doc comment.
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Application, FileRegistry, OptionDefaults } from "typedoc";
import { readApi, undocumentedNames } from "./api.ts";
import { brokenLinks } from "./broken-links.ts";
import { Manual } from "./manual.ts";
import { useSectionSearch } from "./search.ts";
import { useTheme } from "./theme.ts";

const root = process.cwd();
// No option readers: the repository's tsconfig.json only lists projects.
const app = await Application.bootstrap(
  {
    name: "dt",
    readme: "none",
    alwaysCreateEntryPointModule: true,
    disableSources: true,
    excludeInternal: true,
    excludeExternals: true,
    skipErrorChecking: true,
    highlightLanguages: [...OptionDefaults.highlightLanguages, "ini", "proto", "python", "yaml"],
    customCss: fileURLToPath(new URL("../../../src/site/site.css", import.meta.url)),
    markdownItOptions: { html: true, linkify: false },
    headings: { readme: false, document: false },
    navigation: { includeFolders: false },
    navigationLeaves: ["Project.Files"],
    includeHierarchySummary: false,
    searchInComments: true,
    searchInDocuments: true,
    useFirstParagraphOfCommentAsSummary: true,
  },
  [],
);
// The default registry accepts links only to files. `Manual` also links to folders and to names of the API.
app.files = new FileRegistry();
useTheme(app);
useSectionSearch(app);

const project = await readApi(app, root);
for (const name of undocumentedNames(project)) {
  app.logger.error(`${name} needs a doc comment`);
}
new Manual(app, project, root).add();
await app.generateDocs(project, join(root, "site"));
brokenLinks(join(root, "site")).forEach((problem) => app.logger.error(problem));
process.exitCode = app.logger.hasErrors() ? 1 : 0;
