import {
  type FileSearchResource,
  type FoundFileResource,
  SEARCH_SECONDS,
} from '../../../src/api/files/file-types.ts';
import { decodeRaw, encodeRaw, isUtf8, rawOf } from '../../../src/api/files/raw-path.ts';
import { FILE_STATES, searchSummary, sourceText } from '../../../src/api/files/search-words.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { toTerminal } from '../print/paint.ts';
import type { Screen } from '../print/screen.ts';
import { formatDate } from '../print/time.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

type Asked = { readonly find?: string | undefined; readonly seconds?: string | undefined };

export const FIND_FLAGS = {
  find: { value: 'NAME', summary: 'find a file, also a deleted one, in all folders, backups and the trash' },
  seconds: { value: 'N', summary: `time limit of --find (default: ${SEARCH_SECONDS.usual})` },
} as const;

/** The agent also lists the hosts' trash, and waits for late answers. */
const EXTRA_SECONDS = 60;

/** @param app null for all apps */
export async function findFiles(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  { find: name = '', seconds: limit }: Asked,
  app: string | null,
): Promise<void> {
  const seconds = Number(limit ?? SEARCH_SECONDS.usual);
  if (name === '')
    throw new UsageError(
      'Expected --find with a part of a file name',
      'For example: `kith backups --find invoice`',
    );
  if (!Number.isInteger(seconds) || seconds < 1 || seconds > SEARCH_SECONDS.max)
    throw new UsageError(
      `Expected --seconds from 1 to ${SEARCH_SECONDS.max}, got "${limit}"`,
      'See `kith help backups`',
    );
  const query = `name=${encodeRaw(rawOf(name))}&seconds=${seconds}${app === null ? '' : `&app=${app}`}`;
  screen.note(`Searching all folders, backups and the trash for up to ${seconds} s`);
  const found = await api.get(`/kith/file-search?${query}`, { timeoutMs: (seconds + EXTRA_SECONDS) * 1_000 });
  if (screen.isJson) return screen.json(found);
  for (const file of found.files) printFile(screen, file);
  screen.line(searchSummary(found, name));
  printGaps(screen, found, seconds);
}

function printFile(screen: Screen, file: FoundFileResource): void {
  const { name, type, state, bytes, modified_at: at, source } = file;
  const size = bytes === null ? type : formatSize(bytes);
  screen.line(`${name}${type === 'folder' ? '/' : ''} (${FILE_STATES[state]})`);
  screen.line(`  ${size}${at === null ? '' : `, changed ${localTime(at)}`}`);
  screen.line(`  In ${sourceText(source, localTime)}`);
  if (state !== 'current') screen.line(`  ${restoreAdvice(file)}`);
  screen.line();
}

function restoreAdvice({ id, copy, name, state, source, has_volume: hasVolume }: FoundFileResource): string {
  // The terminal would show such a name changed, so a pasted command would miss it.
  if (!isUtf8(decodeRaw(id)) || toTerminal(name) !== name)
    return 'This name cannot be printed. Use the dashboard, or restore the folder above it';
  const { app, volume, host_folder: folder } = source;
  const path = shellQuote(name.startsWith('-') ? `./${name}` : name);
  if (folder !== undefined)
    return `kith backups:restore ${copy} --folder ${folder} --path ${path}${state === 'changed' ? ' --overwrite' : ''}`;
  if (app.destroyed && !hasVolume) return `First run \`kith apps:restore ${app.name}\`, and search again`;
  // A folder of a dyno's data comes back as a whole, in a new volume.
  if (source.kind === 'dyno')
    return `kith backups:restore ${copy} --path ${shellQuote(name.split('/')[0] ?? '')} -a ${app.name}`;
  if (copy === undefined)
    return 'Its volume was destroyed. To restore the file, search for it in `kith dashboard`';
  const restore = `kith backups:restore ${copy} --path ${path} --into ${app.name}/${volume}`;
  return hasVolume ? restore : [`kith volumes:create ${volume} -a ${app.name}`, restore].join(' && ');
}

function printGaps(screen: Screen, { unsearched }: FileSearchResource, seconds: number): void {
  for (const { source, message } of unsearched)
    screen.warn(
      source === null ? message : `Not fully searched: ${sourceText(source, localTime)}. ${message}`,
    );
  if (seconds < SEARCH_SECONDS.max && unsearched.some(({ cause }) => cause === 'timeout'))
    screen.note(
      `To search longer, add --seconds ${seconds < SEARCH_SECONDS.long ? SEARCH_SECONDS.long : SEARCH_SECONDS.max}`,
    );
}

function localTime(iso: string): string {
  return formatDate(new Date(iso));
}
