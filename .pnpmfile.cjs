const tools = require("./scripts/dev-dependencies.json");

const changes = new Map([
  // npm and pnpm also read the root manifest when they install this repository from git, and they cannot resolve catalogs
  // and workspaces there. The development tools are therefore added here.
  ["dt", () => tools],
  // TypeDoc needs the compiler's JavaScript API, which TypeScript 7 does not have.
  [
    "typedoc",
    ({ dependencies }) => ({
      dependencies: { ...dependencies, typescript: "6.0.3" },
      peerDependencies: {},
    }),
  ],
]);

module.exports = {
  hooks: {
    readPackage: (manifest) => ({ ...manifest, ...changes.get(manifest.name)?.(manifest) }),
  },
};
