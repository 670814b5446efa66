/**
 * The completion scripts for bash and zsh. Those of @bomb.sh/tab pass typed text to `eval`. These hand it to
 * `fleet complete` as arguments, and never expand its answer: a line for each candidate, then `:0` if file names fit too.
 */

const BASH = `# bash completion for fleet
__fleet_complete() {
  local cur words cword line
  _get_comp_words_by_ref -n "=:" cur words cword
  COMPREPLY=()
  # A file name follows a redirection, and bash completes that by itself.
  [[ \${words[cword - 1]} == *[\\<\\>] ]] && return
  while IFS= read -r line; do
    case $line in
      :0) ;;
      :*) compopt +o default 2>/dev/null ;;
      *) COMPREPLY+=("\${line%%$'\\t'*}") ;;
    esac
  done < <(fleet complete -- "\${words[@]:1:cword-1}" "$cur" 2>/dev/null </dev/null)
}
complete -o default -F __fleet_complete fleet
`;

const ZSH = `#compdef fleet
_fleet() {
  local -a lines candidates
  local line
  lines=("\${(@f)$(fleet complete -- "\${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null </dev/null)}")
  for line in "\${(@)lines[1,-2]}"; do
    line=\${\${line//:/\\\\:}%$'\\t'}
    candidates+=("\${line/$'\\t'/:}")
  done
  compset -P 1 '-*='
  _describe completions candidates || { [[ $lines[-1] == :0 ]] && _files }
}
compdef _fleet fleet
# As a file in fpath, this script is the function's first call.
if [[ $funcstack[1] == _fleet ]]; then _fleet; fi
`;

export const OWN_SCRIPTS: Readonly<Record<string, string>> = { bash: BASH, zsh: ZSH };
