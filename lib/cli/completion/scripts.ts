/**
 * The shell completion scripts. Each passes the line up to the cursor to `etcdscope __complete`, which prints one
 * candidate per line, with a tab before its description. The output `:files` makes the shell complete file names.
 */
export const scripts = {
  bash: `# bash completion of etcdscope; add to ~/.bashrc: source <(etcdscope completion bash)
_etcdscope() {
  local line word cut
  COMPREPLY=()
  word=\${COMP_LINE:0:COMP_POINT}
  word=\${word##*[[:space:]]}
  # bash replaces only the text after the last : or =.
  cut=\${word%"\${word##*[:=]}"}
  while IFS= read -r line; do
    if [[ $line == :files ]]; then
      compopt -o default
      return
    fi
    line=\${line%%$'\\t'*}
    COMPREPLY+=("\${line#"$cut"}")
  done < <("\${COMP_WORDS[0]}" __complete "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
  if [[ \${#COMPREPLY[@]} -eq 1 && \${COMPREPLY[0]} == */ ]]; then compopt -o nospace; fi
}
complete -F _etcdscope etcdscope
`,
  zsh: `#compdef etcdscope
# zsh completion of etcdscope; add to ~/.zshrc: source <(etcdscope completion zsh)
_etcdscope() {
  local line value
  local -a values shown folders
  while IFS= read -r line; do
    if [[ $line == :files ]]; then
      _files
      return
    fi
    value=\${line%%$'\\t'*}
    if [[ $value == */ ]]; then
      folders+=("$value")
    else
      values+=("$value")
      if [[ $line == *$'\\t'* ]]; then shown+=("$value  -- \${line#*$'\\t'}"); else shown+=("$value"); fi
    fi
  done < <("\${words[1]}" __complete "\${(j: :)words[1,CURRENT]}" 2>/dev/null)
  (( \${#folders} )) && compadd -S '' -a folders
  (( \${#values} )) && compadd -l -d shown -a values
}
if [[ $funcstack[1] == _etcdscope ]]; then _etcdscope "$@"; else compdef _etcdscope etcdscope; fi
`,
  fish: `# fish completion of etcdscope; run: etcdscope completion fish > ~/.config/fish/completions/etcdscope.fish
function __etcdscope_complete
    set -l line (commandline -cp)
    set -l found (etcdscope __complete "$line" 2>/dev/null)
    if test "$found" = ":files"
        __fish_complete_path (commandline -ct)
    else
        printf '%s\\n' $found
    end
end
complete -c etcdscope -f -a '(__etcdscope_complete)'
`,
} as const
