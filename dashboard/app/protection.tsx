import type { VNode } from 'preact';
import { describeAnswer, isLeftOut, QUESTIONS, rankOf } from '../../src/api/inventory/describe-data.ts';
import type { DataResource } from '../../src/api/inventory/inventory-types.ts';
import { namesOf } from '../lib/format.ts';
import { useLists } from '../lib/resource.ts';
import { appLink } from '../lib/route.ts';
import { RelativeTime } from '../parts/basics.tsx';
import { Notice } from '../parts/notice.tsx';
import type { GroupProps } from './props.ts';

export function Protection({ apps, overview }: GroupProps): VNode {
  const { data, error } = useLists(
    apps.map(({ id }) => `/kith/apps/${id}/data` as const),
    { everyMs: 15_000, version: overview.peers.map(({ state }) => state).join() },
  );
  if (error !== null || data === null) return <p class="muted">{error?.message ?? 'Loading…'}</p>;
  const folders = data.filter(isLeftOut);
  const isServer = apps.some((app) => app.database_server);
  return (
    <>
      {data.length > 0 ? (
        <Answers data={data} />
      ) : (
        <p>{isServer ? 'See the apps that use this server' : 'No volumes or databases'}</p>
      )}
      {folders.length > 0 && (
        <Notice
          tone="warning"
          message={`Host folders without backups: ${namesOf(folders)}. An admin can turn those on under Data.`}
        />
      )}
    </>
  );
}

/** Each answer is that of the least protected data, and links to its app. */
function Answers({ data }: { readonly data: readonly DataResource[] }): VNode {
  return (
    <>
      <p>Would its data survive…</p>
      <ul class="survival">
        {QUESTIONS.map(({ key, title }) => {
          const rank = (each: DataResource): number => rankOf(each[key]);
          const weakest = data.reduce((worst, each) => (rank(each) > rank(worst) ? each : worst));
          const { word, tone } = describeAnswer(weakest[key]);
          return (
            <li key={key}>
              <a href={appLink(weakest.app.name, 'data')} title={weakest[key].text}>
                {title.toLowerCase()}? <span class={`badge ${tone}`}>{word}</span>
              </a>
            </li>
          );
        })}
      </ul>
      <LastBackup data={data} />
      {data.some(({ test_failed_at }) => test_failed_at !== null) && (
        <span class="badge error">A test restore failed</span>
      )}
    </>
  );
}

function LastBackup({ data }: { readonly data: readonly DataResource[] }): VNode {
  const times = data.flatMap(({ last_backup }) => last_backup?.created_at ?? []).sort();
  if (times[0] === undefined) return <small class="muted">No backup yet</small>;
  if (times.length < data.length) return <small class="muted">Some data has no backup</small>;
  return (
    <small class="muted">
      Backed up <RelativeTime at={times[0]} />
    </small>
  );
}
