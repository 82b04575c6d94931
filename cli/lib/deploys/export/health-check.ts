import type { CheckResource } from '../../../../src/api/dynos/health-check.ts';
import { literal } from './compose-text.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/**
 * Combines a process type's checks, because a container has only one. Checks for the start count only if there are no
 * others. Without checks, the image's own is turned off, as it was on Kith.
 * @param shell the words that run a command line in the container
 */
export function healthCheckOf(all: readonly CheckResource[], port: number, shell: readonly string[]): object {
  const probing = all.filter(({ uptime }) => uptime === undefined);
  const lasting = probing.filter((check) => !check.start_only);
  const checks = lasting.length > 0 ? lasting : probing;
  const [first, second] = checks.map((check) => wordsOf(check, port, shell));
  if (first === undefined) return { disable: true };
  const together = checks.map((check) => wordsOf(check, port, shell).map(shellQuote).join(' ')).join(' && ');
  const each = (field: 'interval' | 'timeout' | 'retries' | 'start_period'): number[] =>
    checks.map((check) => check[field]);
  return {
    test: ['CMD', ...(second === undefined ? first : ['/bin/sh', '-c', together])].map(literal),
    interval: `${Math.min(...each('interval'))}s`,
    timeout: `${each('timeout').reduce((sum, seconds) => sum + seconds)}s`,
    retries: Math.max(...each('retries')),
    start_period: `${Math.max(...each('start_period'))}s`,
  };
}

function wordsOf(
  { command, path = '/', content = '', headers = {} }: CheckResource,
  port: number,
  shell: readonly string[],
): readonly string[] {
  if (command !== undefined) return typeof command === 'string' ? [...shell, command] : command;
  const hasHost = Object.keys(headers).some((name) => name.toLowerCase() === 'host');
  const sent = Object.entries(hasHost ? headers : { Host: `localhost:${port}`, ...headers });
  const request = [
    ...sent.flatMap(([name, value]) => ['--header', `${name}: ${value}`]),
    `http://127.0.0.1:${port}${path}`,
  ];
  const get = 'unset http_proxy; body=$(curl -fgsS "$@" || wget -qO- "$@")';
  const match = content === '' ? '' : ` && case $body in *${shellQuote(content)}*) ;; *) false ;; esac`;
  return ['/bin/sh', '-c', get + match, 'sh', ...request];
}
