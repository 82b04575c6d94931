import type { DataResource, SurvivalAnswer } from './inventory-types.ts';
import type { LossLine } from '../survival/describe-loss.ts';

const BEST_FIRST: readonly SurvivalAnswer['verdict'][] = ['yes', 'partly', 'unknown', 'no'];

const VERDICTS = {
  yes: { word: 'Yes', tone: 'good' },
  partly: { word: 'Partly', tone: 'warning' },
  unknown: { word: 'Unknown', tone: 'warning' },
  no: { word: 'No', tone: 'error' },
} as const;

export function describeAnswer({ verdict, expected }: SurvivalAnswer): {
  readonly word: string;
  readonly tone: LossLine['tone'];
} {
  return { ...VERDICTS[verdict], ...(expected === true && { tone: 'info' }) };
}

/** Lower is better. */
export function rankOf({ verdict, expected }: SurvivalAnswer): number {
  return 2 * BEST_FIRST.indexOf(verdict) + Number(expected !== true);
}

export const QUESTIONS = [
  { key: 'dead_host', title: 'A dead host' },
  { key: 'deletion', title: 'A deletion' },
  { key: 'fire', title: 'A fire' },
] as const;

export const DATA_NOUNS: Readonly<Record<DataResource['type'], string>> = {
  volume: 'volume',
  postgresql: 'database',
  redis: 'Redis',
  mysql: 'MySQL database',
  folder: 'host folder',
  dyno: 'data in',
};

/** `volume data of blog` */
export function describeSubject({ type, name, app }: Pick<DataResource, 'type' | 'name' | 'app'>): string {
  return `${DATA_NOUNS[type]} ${name}${app.name === '' ? '' : ` of ${app.name}`}`;
}

/** A host folder that several apps mount has an entry for each, but counts once. */
export function distinctData(all: readonly DataResource[]): readonly DataResource[] {
  return all.filter(
    (data) =>
      data.type !== 'folder' ||
      data === all.find(({ type, name }) => type === 'folder' && name === data.name),
  );
}

/** A host folder that an admin has not put into the backups. */
export function isLeftOut({ type, backups }: DataResource): boolean {
  return type === 'folder' && backups !== true;
}
