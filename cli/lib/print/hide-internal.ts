import type { Context } from '../line/context.ts';

/** Prints a list without Kith's own apps or users. Scripts read piped output, so that stays complete. */
export function hideInternal<Item extends { readonly internal?: boolean }>(
  { screen, flags }: Pick<Context, 'screen'> & { readonly flags: { readonly all: boolean } },
  items: readonly Item[],
  what: string,
  print: (shown: readonly Item[]) => void,
): void {
  const shown = flags.all || !screen.isForPerson ? items : items.filter(({ internal }) => !internal);
  print(shown);
  if (shown.length < items.length) screen.note(`Add --all to see ${what} too.`);
}
