import { shellQuote } from '../../lib/text/shell-quote.ts';
import { visibleText } from '../../lib/text/visible-text.ts';
import type { View } from '../view.ts';

/** The command that gives a folder its former path again. Null unless all of its hosts were removed, as by a restore. */
export function addAgainCommand({ folders, members }: View, name: string): string | null {
  const places = [...(folders.get(name) ?? [])];
  const path = places[0]?.[1].path;
  if (path === undefined || places.some(([host]) => members.get(host)?.state !== 'removed')) return null;
  return `kith folders:add ${name} ${shellQuote(visibleText(path))}`;
}
