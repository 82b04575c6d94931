import { parsePlace } from '../../../../src/place.ts';
import { hasProtocol } from '../../api/endpoint.ts';
import { UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { DokkuSource } from './dokku/dokku-source.ts';
import { clusterSource } from './platform/cluster-source.ts';
import { herokuSource } from './platform/heroku-source.ts';
import type { Source } from './source.ts';

export type SourceChoice = {
  readonly from: string;
  readonly caFile: string | undefined;
  /** The command's arguments. Those that the source does not take are app names. */
  readonly words: readonly string[];
};

export async function chooseSource(
  context: Context,
  { from, caFile, words }: SourceChoice,
): Promise<{ readonly source: Source; readonly names: readonly string[] }> {
  if (hasProtocol(from) || parsePlace(from) !== null)
    return { source: await clusterSource(context, from, caFile), names: words };
  if (caFile !== undefined) throw new UsageError('--from-ca applies only to another cluster');
  if (from === 'heroku') return { source: await herokuSource(context.world), names: words };
  if (from === 'dokku') {
    // The host may also follow the app names.
    const host = words.find((word) => word.includes('@')) ?? words[0];
    if (host === undefined)
      throw new UsageError(
        'No Dokku host specified',
        'Example: kith import --from dokku dokku@old-host blog',
      );
    return { source: await DokkuSource.open(host), names: words.toSpliced(words.indexOf(host), 1) };
  }
  throw new UsageError(
    `Unknown source "${from}"`,
    'Use --from heroku, --from dokku USER@HOST, or --from https://PEER:5001 for another cluster',
  );
}
