import { quote, valueCases } from "./bash.ts";
import type { CommandOutline } from "./command-outline.ts";

export function completeInZsh(commands: readonly CommandOutline[]): string {
  const inner = commands.slice(1).map(({ path }) => quote(path));
  const values = valueCases(commands, replyWith);
  const words = commands.map(({ path, commands: children, options, takesFiles }) => {
    const names = children.map(({ name, description }) => item(name, description));
    const flags = options.flatMap((option) =>
      option.flags.map((flag) => item(flag, option.description)),
    );
    return `    ${quote(path)}) names=(${names.join(" ")}) files=${takesFiles ? 1 : ""} flags=(${flags.join(" ")}) ;;`;
  });
  return `#compdef dt
# Completion of dt for zsh. To load it, after compinit: source <(dt completion zsh)
_dt() {
  local at=dt files= i
  local -a names flags
  for ((i = 2; i < CURRENT; i++)); do
    case "$at \${words[i]}" in
    ${inner.join("|")}) at="$at \${words[i]}" ;;
    esac
  done
  case "$at \${words[CURRENT-1]}" in
${values.join("\n")}
  esac
  case "$at" in
${words.join("\n")}
  esac
  if [[ $PREFIX == -* ]]; then
    _describe -o option flags
  elif (( \${#names} )); then
    _describe command names
  elif [[ -n $files ]]; then
    _files
  fi
}
if [[ \${funcstack[1]} == _dt ]]; then
  _dt "$@"
else
  compdef _dt dt
fi
`;
}

function replyWith(value: "text" | "file" | readonly string[]): string {
  if (typeof value === "string") {
    return value === "file" ? "_files; return" : "return";
  }
  return `compadd -- ${value.map(quote).join(" ")}; return`;
}

function item(name: string, description: string): string {
  return quote(`${name}:${description}`);
}
