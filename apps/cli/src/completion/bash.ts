import type { CommandOutline } from "./command-outline.ts";

/** Works without the bash-completion package, and with bash 3.2 on macOS. */
export function completeInBash(commands: readonly CommandOutline[]): string {
  const inner = commands.slice(1).map(({ path }) => quote(path));
  const values = valueCases(commands, replyWith);
  const words = commands.map(
    ({ path, commands: children, options, takesFiles }) =>
      `    ${quote(path)}) names=${quote(children.map(({ name }) => name).join(" "))} files=${
        takesFiles ? 1 : ""
      } flags=${quote(options.flatMap(({ flags }) => flags).join(" "))} ;;`,
  );
  return `# Completion of dt for bash. To load it: source <(dt completion bash)
_dt() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]}
  local at=dt names= flags= files= i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$at \${COMP_WORDS[i]}" in
    ${inner.join("|")}) at="$at \${COMP_WORDS[i]}" ;;
    esac
  done
  COMPREPLY=()
  case "$at $previous" in
${values.join("\n")}
  esac
  case "$at" in
${words.join("\n")}
  esac
  if [[ $current == -* ]]; then
    COMPREPLY=($(compgen -W "$flags" -- "$current"))
  elif [[ -n $names ]]; then
    COMPREPLY=($(compgen -W "$names" -- "$current"))
  elif [[ -n $files ]]; then
    _dt_files
  fi
}
_dt_files() {
  local IFS=$'\\n'
  compopt -o filenames 2>/dev/null
  COMPREPLY=($(compgen -f -- "$current"))
}
complete -F _dt dt
`;
}

function replyWith(value: "text" | "file" | readonly string[]): string {
  if (typeof value === "string") {
    return value === "file" ? "_dt_files; return" : "return";
  }
  return `COMPREPLY=($(compgen -W ${quote(value.join(" "))} -- "$current")); return`;
}

/** The `case` branches of bash and zsh that complete the values of options. */
export function valueCases(commands: readonly CommandOutline[], reply: typeof replyWith): string[] {
  return commands.flatMap(({ path, options }) =>
    options.flatMap(({ flags, value }) =>
      value === "none"
        ? []
        : [`    ${flags.map((flag) => quote(`${path} ${flag}`)).join("|")}) ${reply(value)} ;;`],
    ),
  );
}

/** Quotes a word for bash and zsh. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
