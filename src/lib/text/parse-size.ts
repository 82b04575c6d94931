/** Reads one of Kith's sizes, such as `500MB` or `20G`. Null if it is not one. */
export function parseSizeMiB(text: string): number | null {
  const [, size, unit = ''] = /^(\d{1,12}(?:\.\d+)?) ?([MGT])(?:I?B)?$/.exec(text.toUpperCase()) ?? [];
  const mib = Math.ceil(Number(size) * 1024 ** 'MGT'.indexOf(unit));
  return Number.isSafeInteger(mib * 1024 ** 2) ? mib : null;
}

/** Reads one of Docker's sizes, such as `512m`. A bare number means `bareUnit`. Null if it is not one. */
export function parseDockerSizeMiB(text: string, bareUnit: 'b' | 'm'): number | null {
  const [, size, unit = bareUnit] =
    /^(\d+(?:\.\d+)?(?:e\d+)?) ?(?:([bkmgt])i?b?)?$/.exec(text.toLowerCase()) ?? [];
  return size === undefined ? null : Math.ceil(Number(size) * 1024 ** ('bkmgt'.indexOf(unit) - 2));
}
