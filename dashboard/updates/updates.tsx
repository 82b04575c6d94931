/* These components take any app of a project, and then stand for the whole project. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { RUNNING_STAGES } from '../../src/ledger/restore-points/point-types.ts';
import type { ImageUpdateResource, UpdateInfoResource } from '../../src/api/updates/update.ts';
import { describePoint, TAG_WORDS } from '../../src/api/updates/point-words.ts';
import { versionsIn } from '../../src/api/updates/way-back.ts';
import type { AppProps } from '../app/props.ts';
import { api, toApiError, type ApiError } from '../lib/api.ts';
import { appLink } from '../lib/route.ts';
import { refresh, useResource } from '../lib/resource.ts';
import { mayInstall } from '../lib/rights.ts';
import { Prose, RelativeTime, Section, type Tone } from '../parts/basics.tsx';
import { Failure, Loaded, Notice } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { BackUp, Update } from './actions.tsx';
import { AutomaticUpdates } from './automatic.tsx';
import { RollBack } from './way-back.tsx';
import { versionNews } from '../../src/api/updates/version-news.ts';
import { programTitle } from '../icons/programs.ts';

type Props = AppProps & { readonly info: UpdateInfoResource };

const TONES: Readonly<Record<ImageUpdateResource['status'], Tone>> = {
  current: 'good',
  available: 'warning',
  held: 'warning',
  pinned: 'info',
  unknown: 'info',
  failed: 'error',
};
const SELDOM = { everyMs: 30_000, firstPausesMs: [3_000] };

export function UpdateButton({ app }: AppProps): VNode | null {
  const { data } = useResource(
    app.may.deploy && mayInstall() ? `/kith/apps/${app.id}/updates` : null,
    SELDOM,
  );
  return data === null || data.images.length === 0 ? null : <Update info={data} />;
}

export function UpdateBadge({ app }: AppProps): VNode | null {
  const { data } = useResource(`/kith/apps/${app.id}/updates`, SELDOM);
  return data?.available === true ? <span class="badge info">{TAG_WORDS.available}</span> : null;
}

export function Updates({ app }: AppProps): VNode {
  const resource = useResource(`/kith/apps/${app.id}/updates`, { everyMs: 3_000 });
  return (
    <Loaded from={resource}>
      {(info) => (
        <>
          {info.images.length > 0 && <Images app={app} info={info} />}
          <LastPoint app={app} info={info} />
        </>
      )}
    </Loaded>
  );
}

function Images({ app, info }: Props): VNode {
  const [isChecking, setChecking] = useState(false);
  const [error, setError] = useState<ApiError | null>(null);
  async function check(): Promise<void> {
    if (isChecking) return;
    setChecking(true);
    setError(await api.post(`/kith/apps/${app.id}/updates/checks`).then(() => null, toApiError));
    setChecking(false);
    refresh();
  }
  const tools = app.may.deploy && (
    <>
      <button type="button" aria-disabled={isChecking} onClick={() => void check()}>
        {isChecking ? 'Checking…' : 'Check now'}
      </button>
      {mayInstall() && <Update info={info} />}
    </>
  );
  return (
    <Section title="Updates" tools={tools}>
      <Failure error={error} />
      {info.entry?.changed === true && (
        <Notice
          tone="info"
          message={`The catalogue has a new version of its entry for ${programTitle(info.entry.name)}`}
        />
      )}
      <Table
        rows={info.images.map((image) => ({ ...image, id: image.app.id }))}
        empty="No images"
        columns={{
          Image: ({ image }) => image,
          Version: versionNews,
          Status: ({ status, error: why }) => (
            <>
              <span class={`badge ${TONES[status]}`}>{TAG_WORDS[status]}</span> {why && <Prose text={why} />}
            </>
          ),
          Checked: ({ checked_at }) => checked_at && <RelativeTime at={checked_at} />,
          Automatic: ({ auto_update }) => (auto_update ? 'on' : 'off'),
          Actions: (image) =>
            app.may.deploy && image.status !== 'pinned' && <AutomaticUpdates image={image} />,
        }}
      />
    </Section>
  );
}

function LastPoint({ app, info }: Props): VNode {
  const { job, name } = info;
  const latest = info.points.find(({ reason }) => reason === 'update' || reason === 'return');
  // An unfinished rollback is offered again.
  const last = info.points.find(({ id }) => latest?.id === info.unfinished && id === latest?.to) ?? latest;
  const isBusy = job !== null && RUNNING_STAGES.includes(job.stage);
  const mayStart = app.may.deploy && app.may.operate && !isBusy;
  return (
    <Section title="Way back" tools={mayStart && <BackUp info={info} />}>
      {isBusy && (
        <Notice
          tone="info"
          message={`Kith is ${job.stage === 'restoring' ? 'restoring' : 'saving'} the data of ${name}…`}
          hint="This continues if you close the page."
        />
      )}
      {job?.error != null && (
        <Notice
          tone="error"
          message={
            job.stage === 'broken'
              ? 'The rollback failed, and only a part of the data may be restored'
              : 'The last backup failed'
          }
          hint={job.error}
        />
      )}
      {last !== undefined && (
        <div class="card row spread">
          <span>
            {describePoint(last)}, <RelativeTime at={last.created_at} />: {versionsIn(last)}
          </span>
          {mayStart && mayInstall() && <RollBack app={app} point={last} />}
        </div>
      )}

      <p class="muted">
        A restore point holds the version and all data of one moment. Update saves one first.{' '}
        <a href={appLink(app.name, 'data')}>Show all copies</a>
      </p>
    </Section>
  );
}
