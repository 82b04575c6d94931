/** `512 B`, `12 KiB`, `3 MiB`, `1.5 GiB`, `2 TiB`. */
export function formatSize(bytes: number): string {
  if (bytes < 1024) return `${Math.round(bytes)} B`;
  if (bytes < 1024 ** 2) return `${Math.round(bytes / 1024)} KiB`;
  if (bytes < 1024 ** 3) return `${Math.round(bytes / 1024 ** 2)} MiB`;
  const [count, unit] = bytes < 1024 ** 4 ? [bytes / 1024 ** 3, 'GiB'] : [bytes / 1024 ** 4, 'TiB'];
  return `${Number(count.toFixed(1))} ${unit}`;
}

export function formatMiB(mib: number): string {
  return mib === 0 ? '0 MiB' : formatSize(mib * 1024 ** 2);
}
