/** Lists the first few names: `a, b, c, d, e and 7 more`. */
export function listSome(names: readonly (string | number)[], shownMax: number = 5): string {
  return names.slice(0, shownMax).join(', ') + andMore(names.length - shownMax);
}

export function andMore(count: number): string {
  return count > 0 ? ` and ${count} more` : '';
}
