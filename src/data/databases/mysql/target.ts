/** The server that a dump is loaded into. */
export type Target = {
  readonly isMariadb: boolean;
  readonly major: number;
  /** In lower case, and with `utf8mb3` for `utf8`. */
  readonly collations: ReadonlySet<string>;
};

/** Needs no privilege. */
export const TARGET_SQL =
  'SELECT VERSION(); SELECT * FROM information_schema.COLLATION_CHARACTER_SET_APPLICABILITY;';

/** Languages as MySQL 8 abbreviates them, and as MariaDB spells them. */
const LANGUAGES = (
  'de_pb:german2 is:icelandic lv:latvian ro:romanian sl:slovenian pl:polish et:estonian es:spanish sv:swedish ' +
  'tr:turkish cs:czech da:danish lt:lithuanian sk:slovak es_trad:spanish2 la:roman eo:esperanto hu:hungarian ' +
  'hr:croatian vi:vietnamese nb:danish nn:danish'
)
  .split(' ')
  .map((pair) => pair.split(':'));
const UNICODE_9 = /^(?:(\w+)_)?0900_(a[is]_c[is])(?:_ks)?$/;
const UNICODE_14 = /^uca1400_(?:(?!nopad_)([a-z2]+)_)?(?:nopad_)?(a[is]_c[is])$/;

export function parseTarget([[version = ''] = [], ...rows]: readonly (readonly string[])[]): Target {
  // From MariaDB 10.10, the first column has short names, and the third the full ones.
  const names = rows.map(([short = '', , full]) => plainName(full ?? short));
  return { isMariadb: /mariadb/i.test(version), major: Number.parseInt(version), collations: new Set(names) };
}

/** The target's closest collation, or null if it has this one or nothing like it. */
export function replacementFor(collation: string, { collations }: Target): string | null {
  const name = plainName(collation);
  const [, charset, rest] = /^([a-z0-9]+)_(\w+)$/.exec(name) ?? [];
  if (rest === undefined || collations.has(name)) return null;
  return (
    candidatesFor(rest)
      .map((each) => `${charset}_${each}`)
      .find((each) => collations.has(each)) ?? null
  );
}

/** Best first. Unicode 9's collations count trailing spaces, so "a" and "a " may both be in a unique key. */
function candidatesFor(rest: string): readonly string[] {
  if (rest === '0900_bin') return ['nopad_bin', 'bin'];
  if (rest === 'nopad_bin') return ['0900_bin', 'bin'];
  const [, given, level] = UNICODE_9.exec(rest) ?? UNICODE_14.exec(rest) ?? [];
  if (level === undefined) return rest.includes('_nopad') ? [rest.replace('_nopad', '')] : [];
  const [short, long] = LANGUAGES.find((names) => names.includes(given ?? '')) ?? [];
  const ignoresCase = level.endsWith('_ci');
  return [
    ...(long === undefined ? [] : [`uca1400_${long}_nopad_${level}`, `${short}_0900_${level}`]),
    ...(long !== undefined && ignoresCase ? [`${long}_ci`] : []),
    `uca1400_nopad_${level}`,
    `0900_${level}`,
    ...(ignoresCase ? ['unicode_520_nopad_ci', 'unicode_520_ci', 'unicode_ci'] : ['nopad_bin', 'bin']),
  ];
}

function plainName(collation: string): string {
  return collation.toLowerCase().replace(/^utf8_/, 'utf8mb3_');
}
