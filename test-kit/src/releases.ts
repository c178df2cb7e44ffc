/** The commits of the releases, oldest first. */
export const RELEASES: readonly string[] = [
  "bdf1e77",
  "a21dfb20",
  "2cc2ba62",
  "b04252e8",
  "cddabb38",
  "715ebb5a",
  "af74effd",
];
