import type { VNode } from 'preact';
import { describeAnswer, QUESTIONS, rankOf } from '../../src/api/inventory/describe-data.ts';
import type {
  DataResource,
  DataSizeResource,
  SurvivalAnswer,
} from '../../src/api/inventory/inventory-types.ts';
import { counted } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { RelativeTime, Section } from '../parts/basics.tsx';
import { List } from '../parts/table.tsx';
import { Spread } from './spread.tsx';
import { appLink } from '../lib/route.ts';
import { dataName } from './data-names.ts';
import { Verdicts } from './verdicts.tsx';
import { formatSize } from '../../src/lib/text/format-size.ts';

type Props = { readonly data: DataResource };

/** A slow host needs several requests to measure everything. */
const SIZE_PAUSES_MS = [2_000, 2_000, 5_000, 5_000];
const SIZE_NOTES = { data: '', server: ' on the whole server', backup: ' in its last backup' } as const;

/** All volumes, databases and host folders, and what each would survive. */
export function Inventory({ hosts }: { readonly hosts: number }): VNode {
  const all = useResource('/kith/data');
  // Measuring reads the disks, so only a change of the list repeats it.
  const version = all.data?.map(({ id, peer }) => `${id} ${peer?.id}`).join() ?? '';
  const sizes = useResource(version === '' ? null : '/kith/data-sizes', {
    everyMs: null,
    firstPausesMs: SIZE_PAUSES_MS,
    version,
  });
  const unverified =
    all.data?.filter((data) => data.last_backup !== null && data.last_verified === null).length ?? 0;
  return (
    <>
      {all.data !== null && all.data.length > 0 && <Verdicts all={all.data} hosts={hosts} />}
      <Section title="All data">
        <div class="stack inventory">
          <Spread />
          <List
            from={{ ...all, data: all.data && all.data.toSorted((a, b) => weaknessOf(b) - weaknessOf(a)) }}
            empty="No app has a volume or a database yet"
            isCompact
            columns={{
              Data: (data) => <Subject data={data} size={sizes.data?.find(({ id }) => id === data.id)} />,
              'Survives a dead host': ({ dead_host: answer }) => <Answer {...answer} />,
              'A deletion': ({ deletion }) => <Answer {...deletion} />,
              'A fire': ({ fire }) => <Answer {...fire} />,
              'Last backup': (data) => <LastBackup data={data} />,
            }}
          />
          {unverified > 0 && (
            <small>Not yet verified by a test restore: {counted(unverified, 'backup')}</small>
          )}
        </div>
      </Section>
    </>
  );
}

function weaknessOf(data: DataResource): number {
  return QUESTIONS.reduce((sum, { key }) => sum + rankOf(data[key]), 0);
}

function Subject({ data, size }: Props & { readonly size: DataSizeResource | undefined }): VNode {
  const facts = [
    data.peer && `on ${data.peer.name}`,
    size && `${formatSize(size.bytes)}${SIZE_NOTES[size.of]}`,
  ];
  return (
    <>
      {data.app.name === '' ? dataName(data) : <a href={appLink(data.app.name, 'data')}>{dataName(data)}</a>}{' '}
      <small>{facts.filter(Boolean).join(', ')}</small>
    </>
  );
}

function LastBackup({ data }: Props): VNode {
  const { last_backup: last, last_verified: verified, test_failed_at: failedAt } = data;
  return (
    <>
      {last === null ? 'never' : <RelativeTime at={last.created_at} />}{' '}
      {failedAt !== null ? (
        <span class="badge error">
          test restore failed <RelativeTime at={failedAt} />
        </span>
      ) : (
        verified !== null && (
          <small>
            · {verified.sampled ? 'a sample ' : ''}verified <RelativeTime at={verified.tested_at} />
          </small>
        )
      )}
    </>
  );
}

/** `Verdicts` has the reasons. */
function Answer(answer: SurvivalAnswer): VNode {
  const { tone, word } = describeAnswer(answer);
  return (
    <span class={`badge ${tone}`} title={answer.text}>
      {word}
    </span>
  );
}
