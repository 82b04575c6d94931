/* Slips in app.json that are valid JSON, and would silently leave out a part of the set-up, such as its login. */
import { KITH_KEYS } from './kith-fields.ts';

/** Strings match first, which protects the brackets and comment marks inside them. Unclosed tokens run to the end. */
const TOKENS = /("(?:[^"\\]|\\.)*"?)(\s*:)?|\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|[{}[\]]/g;

export function strayKeys(text: string): {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
} {
  const errors = new Set<string>();
  const warnings = new Set<string>();
  const open: { readonly keys: Set<string>; last?: string }[] = [];
  for (const [token, quoted = '', colon] of text.matchAll(TOKENS)) {
    if (token === '{' || token === '[') open.push({ keys: new Set() });
    if (token === '}' || token === ']') open.pop();
    const inner = open.at(-1);
    if (colon === undefined || inner === undefined) continue;
    const key = quoted.slice(1, -1);
    inner.last = key;
    if (inner.keys.has(key) && open[0]?.last === 'kith')
      errors.add(`"${open.flatMap(({ last }) => last ?? []).join('.')}": appears twice. Merge the two`);
    inner.keys.add(key);
    if (open.length > 1 || key === 'kith') continue;
    if (key.toLowerCase() === 'kith') errors.add(`unknown key "${key}". Did you mean "kith"?`);
    // Heroku has its own `image`.
    else if (key === 'x-kith' || (key !== 'image' && KITH_KEYS.includes(key)))
      warnings.add(`"${key}" is ignored. Kith's own fields belong under the key "kith"`);
  }
  return { errors: [...errors], warnings: [...warnings] };
}
