import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { FileSourceResource } from '../../src/api/files/file-types.ts';
import type { AppProps, TabProps } from '../app/props.ts';
import { UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Empty, Section, Time } from '../parts/basics.tsx';
import { Loaded, Notice } from '../parts/notice.tsx';
import { List } from '../parts/table.tsx';
import { DestroyedDatabases, KeptData } from './set-aside.tsx';
import { filesLink } from './links.ts';
import { FormerProject } from '../projects/former-project.tsx';

const PAGE = 10;
const KINDS = {
  volume: 'Volume',
  backup: 'Backup',
  destroyed: 'Destroyed app',
  trash: 'Earlier copy',
  replaced: 'Replaced files',
  kept: 'Set aside at a failover',
  unclear: 'Saved before an unclear change',
  copied: 'From a cloned disk',
} as const;

export function kindOf({ kind, app }: FileSourceResource): string {
  return app.destroyed && kind !== 'destroyed' ? `${KINDS[kind]} (destroyed app)` : KINDS[kind];
}

export function FilesTab({ app, overview }: TabProps): VNode {
  if (!app.may.download_volume)
    return <Empty text="You need the same rights as for the console to see this app's files." />;
  return <Sources app={app} overview={overview} />;
}

export function Sources({ app, overview }: Partial<AppProps> & Pick<TabProps, 'overview'>): VNode {
  const found = useResource(`/kith/file-sources?${app === undefined ? '' : `app=${app.id}`}`, {
    everyMs: 10_000,
    firstPausesMs: [2_000],
  });
  return (
    <Loaded from={found}>
      {({ sources, silent_peers: silent }) => {
        const of = (...kinds: FileSourceResource['kind'][]): FileSourceResource[] =>
          kinds.flatMap((wanted) => sources.filter(({ kind }) => kind === wanted));
        return (
          <>
            <Section title="Volumes">
              <SourceList rows={of('volume')} empty="No volumes." />
            </Section>
            <Section title="Backups">
              <SourceList
                rows={of('backup')}
                empty={
                  mayAdminister()
                    ? 'No backups of volumes yet.'
                    : 'No backups that you may open. An admin may see more.'
                }
              />
            </Section>
            <Section title="Trash">
              <div class="stack">
                {silent.length > 0 && (
                  <Notice
                    tone="warning"
                    message={`The trash on ${silent.join(', ')} is not listed`}
                    hint="A host must be running and upgraded to show its trash"
                  />
                )}
                <SourceList
                  rows={of('kept', 'destroyed', 'trash', 'replaced')}
                  empty="Nothing here. Destroyed volumes and replaced files stay in the trash for a week."
                />
              </div>
            </Section>
            <DestroyedDatabases only={app?.name} apps={overview.apps} />
            {mayAdminister() && of('kept').length > 0 && <KeptData only={app?.name} />}
          </>
        );
      }}
    </Loaded>
  );
}

function SourceList({
  rows,
  empty,
}: {
  readonly rows: readonly FileSourceResource[];
  readonly empty: string;
}): VNode {
  const [count, setCount] = useState(PAGE);
  const kind = rows[0]?.kind;
  const data = kind === 'volume' ? rows : rows.slice(0, count);
  return (
    <List<FileSourceResource>
      from={{ data, error: null, hasMore: rows.length > data.length, showMore: () => setCount(count * 3) }}
      empty={empty}
      isCompact
      columns={{
        Volume: ({ id, app, volume }) => (
          <a href={filesLink(id)}>
            {app.name} / {volume}
          </a>
        ),
        ...(kind !== 'volume' && { Kind: kindOf }),
        Location: ({ location }) => location,
        ...(kind !== 'volume' && {
          When: ({ created_at: at }: FileSourceResource) => (at === null ? UNKNOWN : <Time at={at} />),
        }),
        ...(mayAdminister() &&
          rows.some(({ app }) => app.destroyed) && {
            Actions: ({ app, database_server: isServer }: FileSourceResource) =>
              app.destroyed && !isServer && <FormerProject app={app} />,
          }),
      }}
    />
  );
}
