import type { FormationResource } from '../../../../src/api/dynos/formation.ts';
import type { Part } from './named-parts.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

export type Facts = {
  readonly app?: string | undefined;
  /** Only the process types that the user means. */
  readonly formation?: readonly FormationResource[];
  /** The words of the line that may name a process type. */
  readonly parts?: readonly Part[];
  /** The number of copies that the line asks for. */
  readonly count?: string | undefined;
  readonly memoryMiB?: number | undefined;
  readonly image?: string | undefined;
  /** The name of the app for that image. */
  readonly newApp?: string | undefined;
};

/** Images that `kith deploy` runs as `worker`. */
const SERVER = /(?:^|\/)(?:postgres|mysql|mariadb|mongo|redis|valkey|rabbitmq|memcached)(?:[:@]|$)/;

/** Fills the placeholders that `Task.advice` describes. */
export function fillAdvice(
  advice: string,
  { app, formation = [], parts = [], count = '2', memoryMiB = 512, image, newApp }: Facts,
): string {
  const types = formation.filter(({ type }) => type !== 'release');
  const usual = SERVER.test(image ?? '') ? 'worker' : 'web';
  const main = (types.find(({ type }) => type === 'web') ?? types[0])?.type ?? usual;
  const running = types.filter(({ quantity }) => quantity > 0);
  const scales = (running.length > 0 ? running : types.filter((each) => each.stopped_quantity)).map(
    ({ type, quantity, stopped_quantity: earlier }) => [type, quantity || earlier] as const,
  );
  // A word that names no known type leaves a placeholder, because any guess could hit the wrong dynos.
  const named = parts.map((part) => {
    const entry = types.find(({ type }) => type === part.type);
    const quantity = entry?.quantity || entry?.stopped_quantity || 1;
    return { type: entry !== undefined || part.isDyno ? part.type : 'TYPE', quantity, count: part.count };
  });
  const whole = scales.length > 0 ? scales : [[main, 1] as const];
  const meant = named.length > 0 ? named.map(({ type, quantity }) => [type, quantity] as const) : whole;
  const listed = (pairs: readonly string[]): string => [...new Set(pairs)].join(' ');
  const scale = (isOn: boolean): string =>
    listed(meant.map(([type, quantity]) => `${type}=${isOn ? quantity : 0}`));
  const quoted = (word: string | undefined): string | undefined => word && shellQuote(word);
  const values: Readonly<Record<string, string | undefined>> = {
    APP: quoted(app),
    NEW: quoted(newApp),
    IMAGE: quoted(image),
    TYPE: named.find(({ type }) => type !== 'TYPE')?.type ?? main,
    'memory_mib=512': `memory_mib=${memoryMiB}`,
    'TYPE=2': listed(named.map((each) => `${each.type}=${each.count ?? count}`)) || `${main}=${count}`,
    'TYPES=0': scale(false),
    'TYPES=N': scale(true),
  };
  return advice.replace(
    /(?<= )(?:APP|NEW|IMAGE|TYPES=[0N]|TYPE=2|TYPE|memory_mib=512)\b/g,
    (word) => values[word] ?? word,
  );
}
