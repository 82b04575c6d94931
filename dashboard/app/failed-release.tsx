import type { VNode } from 'preact';
import { fallbackStory, type NextStep } from '../../src/api/deploys/describe-fallback.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { RollBack } from '../updates/way-back.tsx';
import type { AppProps } from './props.ts';

/** Says which release serves after the newest one has failed, and offers the next steps. */
export function FailedRelease({ app, isNamed }: AppProps & { readonly isNamed?: boolean }): VNode | null {
  const failed = app.failed_release;
  const story = failed && fallbackStory({ ...failed, app });
  const offers = (tag: NextStep['tag']): boolean =>
    app.may.roll_back && story?.steps.some((step) => step.tag === tag) === true;
  const path = `/apps/${app.id}/releases` as const;
  const former = useResource(failed && offers('rollback') ? `${path}/${failed.fallback.id}` : null, {
    everyMs: 30_000,
  }).data;
  if (!failed || !story) return null;
  const { label, fallback, slug } = failed;
  const retry = { slug: slug.id, description: `Retry of ${label}` };
  return (
    <Notice
      tone={fallback.state === 'kept' ? 'warning' : 'error'}
      message={isNamed === true ? `${app.name} ${story.failure}` : story.failure}
      hint={story.state.map((sentence) => `${sentence}.`).join(' ')}
    >
      <div class="remedy">
        {offers('retry') && (
          <DialogButton title={`Retry ${label}`} action={{ name: 'Retry', run: () => api.post(path, retry) }}>
            <p>This releases the code of {label} again, with the newest config vars.</p>
          </DialogButton>
        )}
        {offers('force') && (
          <DialogButton
            title={`Run regardless: ${label}`}
            action={{ name: 'Run regardless', run: () => api.post(path, { ...retry, force: true }) }}
          >
            <p>
              This releases the code of {label} again, and stops {fallback.label} even if the new dynos fail.{' '}
              <b>{app.name} may go down.</b>
            </p>
          </DialogButton>
        )}
        {former?.eligible_for_rollback === true && <RollBack app={app} release={former} />}
      </div>
    </Notice>
  );
}

/** Tells of a live release that looks broken, and offers the way back. */
export function DoubtfulRelease({ app }: AppProps): VNode | null {
  if (app.release_warning === undefined) return null;
  return (
    <Notice tone="warning" message={`${app.release} is live, but may be broken`} hint={app.release_warning}>
      <div class="remedy">{app.may.roll_back && <RollBack app={app} />}</div>
    </Notice>
  );
}
