import { resolve, sep } from 'node:path';
import { isClient } from '../../is-client.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

const LAUNCHER = resolve(import.meta.dirname, '../../../kith');
const CLIENT_ENTRY = resolve(import.meta.dirname, '../../../client/kith.cjs');

/**
 * Starts this Kith from git's config. Git runs that with `sh`, on Windows too. The paths come first, because an editor's
 * git may have another PATH. They vanish when nvm, Homebrew or pnpm upgrades Node or the client, and then PATH decides.
 */
export function ownCommand(): string {
  if (!isClient()) return shellQuote(LAUNCHER);
  const [node, entry] = [process.execPath, CLIENT_ENTRY].map((path) => shellQuote(path.replaceAll(sep, '/')));
  const known = `${node} --no-concurrent-recompilation -- ${entry}`;
  return `f() { if test -f ${node} && test -f ${entry}; then ${known} "$@"; else kith "$@"; fi; }; f`;
}
