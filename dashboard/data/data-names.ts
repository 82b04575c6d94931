import { ALL_ENGINES, ENGINES } from '../../src/lib/databases/engines.ts';
import type { DataResource } from '../../src/api/inventory/inventory-types.ts';
import type { OtherCopyResource } from '../../src/api/data/other-copy-types.ts';
import { DATA_NOUNS } from '../../src/api/inventory/describe-data.ts';
import { plainAddon, plainWords } from '../lib/plain-words.ts';

/** `shop's database` or `shop's volume "uploads"`. */
export function dataName({ type, name, app }: Pick<DataResource, 'type' | 'name' | 'app'>): string {
  if (app.name === '') return `The ${DATA_NOUNS[type]} "${name}"`;
  const plain = Object.hasOwn(ENGINES, type) ? plainAddon(name, app.name) : name;
  return plain === name ? `${app.name}'s ${DATA_NOUNS[type]} ${type === 'dyno' ? name : `"${name}"`}` : plain;
}

/** The same for the subject of a backup, which the API has only as text, such as `volume uploads of shop`. */
export function subjectName(subject: string): string {
  const [, volume, app] = /^[Vv]olume (\S+) of (\S+)$/.exec(subject) ?? [];
  if (volume !== undefined && app !== undefined) return volumeName(volume, app);
  return subject === 'the cluster' ? 'The whole cluster' : plainWords(subject);
}

/** The same for a copy in the trash. The API's subject is `APP/NAME` there. */
export function copyName({ kind, apps: [app], name, subject, dyno }: OtherCopyResource): string {
  if (app === undefined || name === null || dyno !== undefined) return plainWords(subject);
  if (kind === 'disk') return volumeName(name, app.name);
  const plain = kind === 'dump' || kind === 'stuck' ? plainAddon(name, app.name) : name;
  return plain === name ? subject : plain;
}

export function volumeName(volume: string, app: string): string {
  const engine = ALL_ENGINES.find(({ provider }) => provider === app);
  return engine === undefined ? `${app}'s volume "${volume}"` : `The ${engine.title} server`;
}

/** What to type before an add-on loses data. The page does not show a generated name, so the app's stands in. */
export const confirmationOf = (addon: string, app: string): string =>
  plainAddon(addon) === addon ? addon : app;
