/** A namespace segment with one of these is an expression, such as `!prod`, and not the name of a profile. */
export const PROFILE_OPERATOR: RegExp = /[!&|()]/u;

const TOKEN = /[!&|()]|[^\s!&|()]+/gu;
const MAX_TOKENS = 100;

/** Evaluates one of Spring's profile expressions, such as `prod & !(eu | us)`. Returns null if it is malformed. */
export function matchesProfiles(expression: string, active: readonly string[]): boolean | null {
  const tokens: string[] = expression.match(TOKEN) ?? [];
  let isValid = tokens.length <= MAX_TOKENS;
  const operand = (): boolean => {
    const token = tokens.shift() ?? ")";
    if (token === "!") {
      return !operand();
    }
    if (token !== "(") {
      isValid &&= !PROFILE_OPERATOR.test(token);
      return active.includes(token);
    }
    const value = sequence();
    isValid &&= tokens.shift() === ")";
    return value;
  };
  // Spring does not allow `&` and `|` together without parentheses.
  const sequence = (): boolean => {
    const values = [operand()];
    const [operator] = tokens;
    while ((operator === "&" || operator === "|") && tokens[0] === operator) {
      tokens.shift();
      values.push(operand());
    }
    return operator === "&" ? values.every(Boolean) : values.some(Boolean);
  };
  const result = isValid && sequence();
  return isValid && tokens.length === 0 ? result : null;
}
