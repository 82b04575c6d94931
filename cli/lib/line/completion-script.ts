import type { CommandList } from './command-list.ts';

export type Shell = 'bash' | 'zsh' | 'fish';

const FLAGS = ['--app', '--host', '--json', '--help'];

/** A script that completes command names (and the flags that nearly all commands have). */
export function completionScript(shell: Shell, list: CommandList): string {
  if (shell === 'bash') return bash(list);
  return shell === 'zsh' ? zsh(list) : fish(list);
}

function bash({ names }: CommandList): string {
  // Bash splits words at colons, so completions must omit everything up to the last colon typed.
  return `_kith() {
  local line="\${COMP_LINE:0:COMP_POINT}" words
  local word="\${line##* }"
  if [[ "$line" == *" "*" "* ]]; then words="${FLAGS.join(' ')}"; else words="${names().join(' ')}"; fi
  COMPREPLY=($(compgen -W "$words" -- "$word"))
  local typed="\${word%"\${word##*:}"}"
  COMPREPLY=("\${COMPREPLY[@]#"$typed"}")
}
complete -F _kith kith
`;
}

function zsh({ names, summaryOf }: CommandList): string {
  const rows = names().map(
    (name) => `    '${name.replaceAll(':', String.raw`\:`)}:${quoted(summaryOf(name))}'`,
  );
  return `#compdef kith
_kith() {
  local -a commands
  commands=(
${rows.join('\n')}
  )
  if (( CURRENT == 2 )); then _describe command commands; else _values flag ${FLAGS.join(' ')}; fi
}
compdef _kith kith
`;
}

function fish({ names, summaryOf }: CommandList): string {
  const rows = names().map(
    (name) => `complete -c kith -n __fish_use_subcommand -f -a '${name}' -d '${quoted(summaryOf(name))}'`,
  );
  return `${rows.join('\n')}\ncomplete -c kith -l app -s a -x\ncomplete -c kith -l json\ncomplete -c kith -l help -s h\n`;
}

function quoted(text: string): string {
  return text.replaceAll("'", "'\\''");
}
