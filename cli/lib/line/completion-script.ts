import { readScript } from '../../../outside/read-script.ts';
import type { CommandList } from './command-list.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

export type Shell = 'bash' | 'zsh' | 'fish';

const FLAGS = '--app --host --json --help';
const BASH = readScript(import.meta.dirname, 'completion.sh', { FLAGS });
const ZSH = readScript(import.meta.dirname, 'completion.zsh', { FLAGS });

/** A script that completes command names (and the flags that nearly all commands have). */
export function completionScript(shell: Shell, list: CommandList): string {
  if (shell === 'bash') return bash(list);
  return shell === 'zsh' ? zsh(list) : fish(list);
}

function bash({ names }: CommandList): string {
  return BASH.replace('@commands@', () => names().join(' '));
}

function zsh({ names, summaryOf }: CommandList): string {
  const rows = names().map(
    (name) => `    ${shellQuote(`${name.replaceAll(':', String.raw`\:`)}:${summaryOf(name)}`)}`,
  );
  return ZSH.replace('@commands@', () => rows.join('\n'));
}

function fish({ names, summaryOf }: CommandList): string {
  const rows = names().map(
    (name) => `complete -c kith -n __fish_use_subcommand -f -a '${name}' -d ${shellQuote(summaryOf(name))}`,
  );
  return `${rows.join('\n')}\ncomplete -c kith -l app -s a -x\ncomplete -c kith -l json\ncomplete -c kith -l help -s h\n`;
}
