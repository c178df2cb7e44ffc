// Formats changelog entries. A changeset without a text only raises versions.
export default {
  getReleaseLine: ({ summary }) => summary && `- ${summary.replaceAll(/\n(?=.)/gu, "\n  ")}`,
  getDependencyReleaseLine(_changesets, dependencies) {
    const versions = dependencies.map(({ name, newVersion }) => `\`${name}\` ${newVersion}`);
    return versions.length === 0 ? "" : `- Released with ${versions.join(", ")}.`;
  },
};
