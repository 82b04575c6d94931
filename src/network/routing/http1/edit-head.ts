import type { HeaderLine } from './header-lines.ts';

type Head = { readonly headers: readonly HeaderLine[] };

/** New values by the header's name. Null removes a header. */
export type HeaderChanges = readonly (readonly [name: string, value: string | null])[];

/** Replaces all lines of the named headers. The head's `text` stays as it was received. */
export function withHeaders<Kind extends Head>(head: Kind, changes: HeaderChanges): Kind {
  const keys = changes.map(([name]) => name.toLowerCase());
  const headers = head.headers.filter(({ key }) => !keys.includes(key));
  // An essential header stays even if the sender lists it in `Connection`.
  for (const [name, value] of changes)
    if (value !== null)
      headers.push({
        name,
        key: name.toLowerCase(),
        value,
        role: 'essential',
        start: 0,
        end: 0,
        isTidy: false,
      });
  return { ...head, headers };
}

/** Changes values line by line. */
export function withValues<Kind extends Head>(head: Kind, valueFor: (line: HeaderLine) => string): Kind {
  const headers = head.headers.map((line) => {
    const value = valueFor(line);
    return value === line.value ? line : { ...line, value, isTidy: false };
  });
  return { ...head, headers };
}
