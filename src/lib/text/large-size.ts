/** `12 MiB`, `1.5 GiB`, `2 TiB`. */
export function largeSize(bytes: number): string {
  if (bytes < 1024 ** 3) return `${Math.round(bytes / 1024 ** 2)} MiB`;
  const [count, unit] = bytes < 1024 ** 4 ? [bytes / 1024 ** 3, 'GiB'] : [bytes / 1024 ** 4, 'TiB'];
  return `${Number(count.toFixed(1))} ${unit}`;
}
