/** Replaces the Markdown table that has the same first column as `columns`, and keeps the page's other text. */
export function withTable(
  page: string,
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const table = new RegExp(`^\\| ${columns[0]} \\|.*\\n(?:\\|.*\\n)+`, 'm');
  if (!table.test(page)) throw new Error(`The page has no table whose first column is "${columns[0]}"`);
  return page.replace(table, () => markdownTable(columns, rows));
}

export function markdownTable(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |\n`.replace(/ {2,}/g, ' ');
  return `${line(columns)}|${'---|'.repeat(columns.length)}\n${rows.map(line).join('')}`;
}
