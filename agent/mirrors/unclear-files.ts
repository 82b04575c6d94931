import { opendir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { Problem } from '../../src/examination.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { View } from '../../src/ledger/view.ts';
import { shellQuote } from '../lib/processes/shell-quote.ts';
import { namesOf } from '../lib/volume-files/disk.ts';

type Apps = Pick<View, 'apps'>;

/** The names of a volume in a command. */
type Words = { readonly app: string; readonly volume: string };

/** A peer may report 100 problems in all, and a hint may have 2,000 characters. */
const VOLUMES_MAX = 10;
const COMMAND_LENGTH_MAX = 1_500;

/** Reports the files that this host's mirrors saved before an unclear change, until the user deletes them. */
export async function unclearFiles(
  volumesDir: string,
  host: string,
  view: Apps,
): Promise<readonly Problem[]> {
  return Array.fromAsync(
    await entriesOf(join(volumesDir, '.unclear'), view),
    async ({ path, subject, words }) => {
      const command = words && (await restoreCommand(path, words));
      const example = command ? ` To put one back, run on "${host}": \`${command}\`.` : '';
      return {
        id: 'volume_change_unclear',
        severity: 'warning',
        message: `Files of ${subject} changed or vanished, and the cause may be damage: "${host}" keeps the earlier versions in ${path}`,
        hint: `Compare them with the volume.${example} Then delete that folder. See "Unclear changes" in docs/verification.md`,
      } as const;
    },
  );
}

/** Reports the damage that this host's mirrors had when they took over, until the user deletes the list. */
export async function damagedTakeovers(
  volumesDir: string,
  host: string,
  view: Apps,
): Promise<readonly Problem[]> {
  return (await entriesOf(join(volumesDir, '.damaged'), view)).map(({ path, subject }) => ({
    id: 'volume_took_over_damaged',
    severity: 'warning',
    message: `The live copy of ${subject} had damaged files when it took over. "${host}" lists them in ${path}`,
    hint: 'Restore them from a backup, or from the folder that the former host keeps (`kith kept`). Then delete the list. See "Put a file back" in docs/verification.md',
  }));
}

async function entriesOf(
  dir: string,
  { apps }: Apps,
): Promise<readonly { readonly path: string; readonly subject: string; readonly words: Words | null }[]> {
  return ((await namesOf(dir)) as VolumeId[]).slice(0, VOLUMES_MAX).map((id) => {
    const app = apps.values().find(({ volumes }) => volumes.has(id));
    const name = app?.volumes.get(id)?.name;
    return {
      path: join(dir, id),
      subject: app ? `volume "${name}" of "${app.name}"` : 'a destroyed volume',
      words: app ? { app: app.name, volume: name ?? id } : null,
    };
  });
}

/** For one of the saved files. A restore brings a database's log along. */
async function restoreCommand(dir: string, words: Words): Promise<string | null> {
  for await (const entry of await opendir(dir, { recursive: true })) {
    const [round = '', ...names] = relative(dir, join(entry.parentPath, entry.name)).split('/');
    if (!entry.isFile() || names.length === 0 || /-(?:wal|journal)$/.test(entry.name)) continue;
    const command = `sudo tar -cC ${shellQuote(join(dir, round))} . >saved.tar && kith volumes:restore -a ${words.app} ${words.volume} saved.tar --path=${shellQuote(names.join('/'))}`;
    if (command.length <= COMMAND_LENGTH_MAX) return command;
  }
  return null;
}
