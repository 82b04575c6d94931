import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { BackupResource } from '../../src/api/data/backup.ts';
import type { CopyResource } from '../../src/api/data/copy.ts';
import type { OtherCopyResource } from '../../src/api/data/other-copy-types.ts';
import type { AppProps, TabProps } from '../app/props.ts';
import { formatMoment } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { useSteady } from '../lib/steady.ts';
import { Badge, Prose, Section, RelativeTime } from '../parts/basics.tsx';
import { Select } from '../parts/fields.tsx';
import { Notice } from '../parts/notice.tsx';
import { List } from '../parts/table.tsx';
import { BackupActions, OtherActions } from './copy-actions.tsx';
import { covers } from './schedules.tsx';
import { appsThenNewest } from '../../src/api/data/copy-order.ts';
import { copyName, subjectName } from './data-names.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

/** A run that failed has no copy, and a copy that a user made has no run. */
type Row = CopyResource | BackupResource | OtherCopyResource;

const PAGE = 8;
const SAVED: readonly CopyResource['kind'][] = ['archive', 'restic', 'manual', 'trash'];
const GROUPS = ['All copies', 'Backups', 'Restore points', 'Trash and kept data'] as const;

/** Every copy that data can come back from. With an app, lists only its copies and the cluster's. */
export function Backups({ app, overview: { apps } }: Partial<AppProps> & Pick<TabProps, 'overview'>): VNode {
  const copies = useResource('/kith/copies');
  const runs = useResource('/kith/backups');
  const schedules = useResource('/kith/backup-schedules', { everyMs: 30_000 });
  const others = useResource('/kith/copies/others', { everyMs: 10_000, firstPausesMs: [2_000] });
  const [count, setCount] = useState(PAGE);
  const [group, setGroup] = useState<string>(GROUPS[0]);
  // An app that was installed again also shows the data of its destroyed namesake.
  const isShown = (row: Row): boolean =>
    'apps' in row
      ? app === undefined || row.apps.some(({ name }) => name === app.name)
      : covers(row, app) || row.app?.name === app?.name;
  // A restore point stands for its backups, which the group Backups still lists.
  const parts = new Set(others.data?.copies.flatMap((copy) => (copy.kind === 'point' ? copy.parts : [])));
  const rows = useSteady(
    [
      ...(others.data?.copies ?? []),
      ...(copies.data ?? [])
        .filter(({ kind }) => SAVED.includes(kind))
        .map((copy) => ({ ...copy, note: runs.data?.find(({ id }) => id === copy.id)?.note })),
      ...(runs.data ?? []).filter(({ status }) => status === 'failed'),
    ]
      .filter((row) => isShown(row) && (group === GROUPS[0] ? !parts.has(row.id) : group === groupOf(row)))
      .toSorted(appsThenNewest),
  );
  const from = {
    // The backups do not wait for the slowest host's trash.
    data: copies.data && runs.data && (rows.length > 0 || others.data) ? rows.slice(0, count) : null,
    error: copies.error ?? runs.error ?? others.error,
    hasMore: rows.length > count,
    showMore: (): void => setCount(count * 3),
  };
  const silent = others.data?.silent_peers ?? [];
  function actionsOf(row: Row): VNode | null {
    if ('apps' in row) return <OtherActions copy={row} apps={apps} />;
    const run = runs.data?.find(({ id }) => id === row.id);
    const isOfPolicy = schedules.data?.find(({ id }) => id === run?.schedule)?.inherited === true;
    return 'kind' in row ? (
      <BackupActions copy={row} apps={apps} isSealed={run?.sealed === true} isOfPolicy={isOfPolicy} />
    ) : null;
  }
  return (
    <Section
      title="Backups and trash"
      tools={<Select label="Show" name="show" options={GROUPS} onChange={setGroup} />}
    >
      {silent.length > 0 && (
        <Notice
          tone="warning"
          message={`The trash on ${silent.join(', ')} is not listed`}
          hint="A host must be running to show its trash and kept data"
        />
      )}
      <div class="stack copies">
        <List<Row>
          from={from}
          empty="Nothing yet. What you destroy or replace stays in the trash for a week."
          isCompact
          columns={{
            Of: (row) => (
              <>
                <b>{'apps' in row ? copyName(row) : subjectName(row.subject)}</b>{' '}
                <div class="muted">{summaryOf(row)}</div>
              </>
            ),
            Location: (row) => ('apps' in row ? row.host : row.location),
            Size: ({ bytes }) => bytes !== null && formatSize(bytes),
            When: ({ created_at: at }) =>
              at !== null && (
                <>
                  <RelativeTime at={at} />{' '}
                  <div class="muted">
                    <small>{formatMoment(at)}</small>
                  </div>
                </>
              ),
            Actions: actionsOf,
          }}
        />
      </div>
    </Section>
  );
}

function groupOf(row: Row): (typeof GROUPS)[number] {
  if (!('kind' in row)) return 'Backups';
  if (row.kind === 'point' || (row.kind === 'dump' && row.replaced !== true)) return 'Restore points';
  return 'apps' in row || row.kind === 'trash' ? 'Trash and kept data' : 'Backups';
}

function summaryOf(row: Row): VNode | string {
  if ('apps' in row) return <Prose text={row.summary} />;
  if (groupOf(row) !== 'Backups') return 'Saved when it went to the trash';
  return (
    <>
      Backup {row.status !== 'succeeded' && <Badge state={row.status} />}{' '}
      <Prose text={[row.error, 'note' in row && row.note].filter(Boolean).join(' ')} />
    </>
  );
}
