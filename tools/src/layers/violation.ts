export type Rule =
  | "area-import"
  | "deep-import"
  | "dependency"
  | "deprecation"
  | "import"
  | "import-cycle"
  | "package-escape"
  | "parse"
  | "purity"
  | "reference"
  | "test-cycle"
  | "unlisted-area"
  | "unlisted-package";

export interface Violation {
  /** Path from the root of the repository, with forward slashes. */
  readonly file: string;
  /** 1-based. */
  readonly line: number;
  readonly rule: Rule;
  /** The problem and how to fix it. */
  readonly message: string;
}

export function formatViolation(violation: Violation): string {
  return `${violation.file}:${violation.line}: ${violation.rule}: ${violation.message}`;
}
