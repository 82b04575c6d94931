import { childPath, shownOf, splitPath } from './raw-path.ts';

/** Takes a raw folder and a raw name. See raw-path.ts. */
export type NameMatcher = (parent: string, name: string) => boolean;

/** Matches the names that contain the raw text `wanted`, in which `*` is any text. A part before a slash matches the folder. */
export function nameMatcher(wanted: string): NameMatcher {
  const text = folded(wanted).replaceAll(/^\.?\/|\/$/g, '');
  const [ofName, ofPath] = [splitPath(text).name.split('*'), text.split('*')];
  return (parent, name) =>
    hasInOrder(folded(name), ofName) &&
    (!text.includes('/') || hasInOrder(folded(childPath(parent, name)), ofPath));
}

/** Ignores case and Unicode normalization. Only capitals make "ß" equal "ss", and both small sigmas equal. */
export function folded(raw: string): string {
  return /[^ -~]/.test(raw)
    ? shownOf(raw).normalize('NFD').toLowerCase().toUpperCase().normalize()
    : raw.toUpperCase();
}

function hasInOrder(text: string, pieces: readonly string[]): boolean {
  let from = 0;
  for (const piece of pieces) {
    const at = text.indexOf(piece, from);
    if (at === -1) return false;
    from = at + piece.length;
  }
  return true;
}
