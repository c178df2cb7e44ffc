/** The names of ignored options can come from a user's data, so their number is unbounded. */
const MAX_WARNINGS = 100;

const warned = new Set<string>();

/** Emits a process warning, unless this process has emitted it before. */
export function warnOnce(message: string, type: string): void {
  if (warned.size < MAX_WARNINGS && !warned.has(message)) {
    warned.add(message);
    process.emitWarning(message, type);
  }
}

/** Every name of an options type, so that the list cannot drift from it. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/**
 * Warns of each option that `subject` ignores. The fields of a class instance, such as
 * a context that is passed for its `signal`, are not options.
 */
export function warnOfUnknown<Options extends object>(
  subject: string,
  options: Options | undefined,
  known: OptionNames<NoInfer<Options>>,
  remedies?: Readonly<Record<string, string>>,
): void {
  if (typeof options !== "object") {
    return;
  }
  for (const name in options) {
    if (!(name in known) && isLiteral(options) && options[name] !== undefined) {
      const remedy = remedies?.[name] ?? "check its name in the reference";
      warnOnce(`the option ${name} of ${subject} is ignored; ${remedy}`, "OptionWarning");
    }
  }
}

/** Drops the other fields of a larger object, before it is passed on as options. */
export function pickKnown<Given extends object, Name extends PropertyKey>(
  given: Given,
  known: Readonly<Record<Name, true>>,
): Pick<Given, Name & keyof Given> {
  const picked: Partial<Given> = {};
  for (const name in known) {
    if (name in given) {
      Reflect.set(picked, name, Reflect.get(given, name));
    }
  }
  return picked as Given;
}

function isLiteral(options: object): boolean {
  const prototype = Object.getPrototypeOf(options) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
