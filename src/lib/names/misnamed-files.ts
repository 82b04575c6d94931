/** Finds files with the wrong letter case or extension (`Procfile.txt`), unless the correct name also exists. */
export function misnamedFiles(
  names: readonly string[],
  wanted: readonly string[],
): readonly { readonly found: string; readonly meant: string }[] {
  const sorted = names.toSorted();
  return wanted.flatMap((meant) => {
    if (names.includes(meant)) return [];
    const lower = meant.toLowerCase();
    const others = [lower, `${lower}.txt`, lower.replace(/\.yml$/, '.yaml')];
    const found = sorted.find((name) => others.includes(name.toLowerCase()));
    return found === undefined ? [] : [{ found, meant }];
  });
}
