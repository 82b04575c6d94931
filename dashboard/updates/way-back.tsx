import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import type { InstallResource } from '../../src/api/install.ts';
import type { OverviewResource } from '../../src/api/monitoring/overview.ts';
import type { RestorePointResource, UpdateInfoResource } from '../../src/api/updates/update.ts';
import {
  defaultTarget,
  describeDiscard,
  describeDiscarded,
  describeSkip,
  fittingPoint,
  newerCodeWarning,
  toDiscard,
  versionsIn,
} from '../../src/api/updates/way-back.ts';
import type { AppProps } from '../app/props.ts';
import { lazy } from '../parts/lazy.tsx';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayInstall } from '../lib/rights.ts';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { Checkbox, isChecked } from '../parts/fields.tsx';
import type { Action } from '../parts/form.tsx';
import { Loaded, Notice, Warnings } from '../parts/notice.tsx';
import { startInstall } from './actions.tsx';
import { formatMoment } from '../lib/format.ts';

const ReleaseDiff = lazy(async () => (await import('../app/release-diff.tsx')).ReleaseDiff);

type Props = AppProps & {
  readonly release?: ReleaseResource;
  readonly point?: Pick<RestorePointResource, 'id' | 'created_at'>;
};
type DialogProps = Props & Opened;
type Return = { readonly info: UpdateInfoResource; readonly point: RestorePointResource };

/** The choice must not change while the person reads it. */
const ONCE = { everyMs: null };
const NAME = 'Roll back';

const timeOf = ({ created_at }: { readonly created_at: string }): string => formatMoment(created_at);

/** Rolls back to a release or a restore point. With neither, it takes back the last change. */
export function RollBack(props: Props): VNode {
  const { app, release, point } = props;
  const to = point ? timeOf(point) : release?.label;
  const title = `${NAME} ${to === undefined ? app.name : `to ${to}`}`;
  const Content = point ? ToPoint : ToRelease;
  return (
    <Opener label={NAME} title={title}>
      {(opened) => <Content {...props} {...opened} />}
    </Opener>
  );
}

/** Offers the restore point that belongs to an update or a rollback which has ended. */
export function WayBack({
  install,
  overview,
}: {
  readonly install: InstallResource;
  readonly overview: OverviewResource;
}): VNode | null {
  const subjects = useResource('/kith/updates', ONCE).data ?? [];
  const name = subjects.find((each) => each.name === install.name)?.apps[0]?.name ?? install.name;
  const app = overview.apps.find((each) => each.name === name);
  const { data: info } = useResource(app?.may.operate === true ? `/kith/apps/${app.id}/updates` : null);
  const id = install.status === 'succeeded' ? install.restore_point : info?.unfinished;
  const point = info?.points.find((each) => each.id === id);
  if (app === undefined || point === undefined || point.obstacle !== null) return null;
  return (
    <div class="card row spread">
      <span>
        The version and data from before the {point.reason === 'update' ? 'update' : 'rollback'} are kept.
      </span>
      <RollBack app={app} point={point} />
    </div>
  );
}

function ToPoint({ app, point: wanted, title, onClose }: DialogProps): VNode {
  const updates = useResource(`/kith/apps/${app.id}/updates`, ONCE);
  const info = updates.data;
  const point = info?.points.find(({ id }) => id === wanted?.id);
  const obstacle = point ? obstacleFor(app, point) : 'This restore point no longer exists';
  const chosen = info && point && obstacle === null ? { info, point } : undefined;
  return (
    <Dialog title={title} onClose={onClose} action={chosen && returnAction(chosen)}>
      <Loaded from={updates}>
        {() => (chosen ? <WithData {...chosen} /> : <Notice tone="warning" message={obstacle ?? ''} />)}
      </Loaded>
    </Dialog>
  );
}

function ToRelease({ app, release, title, onClose }: DialogProps): VNode {
  const { data: info, error } = useResource(`/kith/apps/${app.id}/updates`, ONCE);
  const newest = useResource(`/apps/${app.id}/releases`, {
    ...ONCE,
    range: 'version ..; max=50, order=desc',
    pages: 1,
  });
  const running = useResource(`/apps/${app.id}/releases/current`, ONCE);
  const attachments = useResource(`/apps/${app.id}/addon-attachments`, ONCE).data ?? [];
  const [wantsData, setWantsData] = useState<boolean | null>(null);
  const discarded = toDiscard(newest.data ?? []);
  const held = discarded.find(({ status }) => status === 'succeeded');
  const current = newest.data && (held ?? running.data);
  const { target, skipped } = release ? { target: release, skipped: [] } : defaultTarget(newest.data ?? []);
  if (current === null || target === undefined || (info === null && error === null))
    return (
      <Dialog title={title} onClose={onClose}>
        <Loaded from={running}>
          {() => (
            <p>
              {newest.error?.message ??
                (newest.data && !target ? 'There is no earlier release.' : 'Loading…')}
            </p>
          )}
        </Loaded>
      </Dialog>
    );
  const rollback = { current, target, skipped, isNamed: release !== undefined || discarded.length > 0 };
  const warning = info && newerCodeWarning(info, rollback);
  const point = info?.has_data === true ? fittingPoint(info, rollback) : null;
  const obstacle = point ? obstacleFor(app, point) : 'No restore point has the data of that time';
  const offered = info && point && obstacle === null ? { info, point } : null;
  // A release that still serves has stored data since the point.
  const isAdvised =
    !target.current && (point?.outcome === 'failed' || (warning !== null && point?.reason !== 'manual'));
  const chosen = (wantsData ?? isAdvised) ? offered : null;
  const run = (): Promise<unknown> => api.post(`/apps/${app.id}/releases`, { release: target.id });
  return (
    <Dialog title={title} onClose={onClose} action={chosen ? returnAction(chosen) : { name: NAME, run }}>
      {warning && <Notice tone="warning" message={warning} hint={obstacle ?? undefined} />}
      {offered && (
        <Checkbox label="Bring back the data too" name="data" isChecked={isAdvised} onChange={setWantsData} />
      )}
      {chosen ? (
        <WithData {...chosen} />
      ) : (
        <>
          {discarded.map((each) => each.id !== target.id && <p key={each.id}>{describeDiscard(each)}.</p>)}
          {skipped.length > 0 && <p>{describeSkip(skipped)}.</p>}
          {target.outcome?.state === 'failed' && (
            <Notice
              tone="warning"
              message={`${target.label} has failed before`}
              hint={target.outcome.reason}
            />
          )}
          <p>
            This releases the code and config vars of {target.label} again. Databases and volumes are not
            rolled back.
          </p>
          <ReleaseDiff
            app={app}
            before={discarded[0] ?? current}
            after={target}
            keptVars={attachments.flatMap((each) => each.config_vars)}
          />
        </>
      )}
    </Dialog>
  );
}

function WithData({ info, point }: Return): VNode {
  return (
    <>
      <p>
        {info.name} stops, and comes back as {versionsIn(point)}, with the settings and data of that time.{' '}
        <b>{describeDiscarded(info, timeOf(point))}.</b>
      </p>
      <Checkbox
        label="Back up first"
        name="backup"
        isChecked
        hint="Saves the present data as another restore point. Without it, you cannot undo this."
      />
      <Warnings messages={info.cautions} />
    </>
  );
}

function obstacleFor({ may }: AppProps['app'], { obstacle }: RestorePointResource): string | null {
  return may.deploy && may.operate && mayInstall()
    ? obstacle
    : 'Only a member who may deploy and operate the app can bring back its data';
}

function returnAction({ info, point }: Return): Action {
  const run = (form: FormData): Promise<void> =>
    startInstall(info, { type: 'go_back', point: point.id, backup: isChecked(form, 'backup') });
  return { name: NAME, run, confirm: info.name };
}
