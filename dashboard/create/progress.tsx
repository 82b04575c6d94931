import type { ComponentChildren, VNode } from 'preact';
import type { InstallResource, InstallResult } from '../../src/api/install.ts';
import { appUrl } from '../app/app-url.ts';
import { api } from '../lib/api.ts';
import { counted, withoutCodes } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { appLink } from '../lib/route.ts';
import { Badge, Paragraphs, Title } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Failure, Loaded, Notice } from '../parts/notice.tsx';
import { Terminal } from '../parts/terminal.tsx';
import type { PageProps } from '../props.ts';
import { WayBack } from '../updates/way-back.tsx';
import { Question } from './question.tsx';
import { ACTION_TEXTS, Changes } from '../projects/action-outcome.tsx';
import { UndoProject } from '../trash/destroyed-apps.tsx';
import { FailedRelease } from '../app/failed-release.tsx';

type Props = Pick<PageProps, 'overview'> & {
  readonly id: string;
  readonly onRetry: (install?: InstallResource) => void;
  /** Shown after a success. */
  readonly children?: ComponentChildren;
};

export function InstallPage({ overview, route }: PageProps): VNode {
  return (
    <>
      <Title text="Progress" />
      <Progress
        id={route.name}
        overview={overview}
        onRetry={(install) => (install?.action === 'copy' ? history.back() : location.assign('#/new'))}
      />
    </>
  );
}

export function Progress({ id, overview, onRetry, children }: Props): VNode {
  const resource = useResource(`/kith/installs/${id}`, { everyMs: 1_000 });
  const retry = (
    <div class="row">
      <button onClick={() => onRetry(resource.data ?? undefined)}>Change and try again</button>
    </div>
  );
  // The last known state would say for ever that it is running.
  if (resource.error?.status === 404 && resource.data?.status !== 'succeeded')
    return (
      <>
        <Failure error={resource.error} />
        {retry}
      </>
    );
  return (
    <Loaded from={resource}>
      {(install) => (
        <section aria-label="Progress">
          <div role="status">
            <Headline {...install} />
          </div>
          {install.status === 'asking' && <Question id={id} question={install.question} />}
          {install.status === 'succeeded' && install.apps.length + install.notes.length > 0 && (
            <Result {...install} overview={overview} />
          )}
          {install.status === 'succeeded' && install.changes && <Changes changes={install.changes} />}
          {install.status === 'failed' &&
            (install.action === 'update' || install.action === 'go_back' ? (
              <a href={appLink(install.name, 'updates')}>Show the updates of {install.name}</a>
            ) : (
              retry
            ))}
          {(install.status === 'failed' ||
            (install.status === 'succeeded' && install.restore_point != null)) && (
            <WayBack install={install} overview={overview} />
          )}
          <Warnings {...install} />
          {install.status === 'succeeded' && children}
          {install.output !== '' && install.action !== 'preview' && (
            <Terminal label="Output">{withoutCodes(install.output)}</Terminal>
          )}
          {install.status === 'running' && (
            <div class="row end">
              <DialogButton
                title="Stop the install"
                action={{ name: 'Stop', run: () => api.delete(`/kith/installs/${id}`) }}
              >
                <p>
                  Apps that it has created stay. To continue later, repeat the install with the same name.
                </p>
              </DialogButton>
            </div>
          )}
        </section>
      )}
    </Loaded>
  );
}

function Headline(install: InstallResource): VNode {
  const { name } = install;
  const texts = install.action && ACTION_TEXTS[install.action];
  if (install.status === 'running')
    return (
      <Notice
        tone="info"
        message={`${texts?.running ?? 'Installing'} ${name}…`}
        hint={`This continues if you close the page.${texts ? '' : ' Find it again under New app.'}`}
      />
    );
  if (install.status === 'asking') return <Notice tone="warning" message={`${name} needs your answer`} />;
  if (install.status === 'failed')
    return <Notice tone="error" message={install.message} hint={install.hint} />;
  if (texts?.done)
    return (
      <Notice tone="info" message={texts.done(name)}>
        {install.action === 'destroy' && <UndoProject name={name} />}
      </Notice>
    );
  const versions = install.versions?.map(({ app, from, to }) => `${app}: from ${from} to ${to}`).join('. ');
  if (install.errors !== undefined) return <Notice tone="error" message={install.errors} hint={versions} />;
  if (install.outcome === 'unchanged')
    return <Notice tone="info" message={`${name} is already up to date. Nothing was changed`} />;
  const done = install.outcome === undefined ? '' : `was ${install.outcome}, and `;
  return install.apps.some(({ up }) => up > 0) ? (
    <Notice tone="good" message={`${name} ${done}is running`} hint={versions} />
  ) : (
    <Notice tone="warning" message={`${name} is deployed, but runs no dyno`} />
  );
}

function Warnings({ warnings }: InstallResource): VNode | null {
  if (warnings.length === 0) return null;
  return (
    <Notice tone="warning" message={counted(warnings.length, 'warning')}>
      <Paragraphs texts={warnings.flatMap((text) => text.split('\n'))} />
    </Notice>
  );
}

function Result({ apps, notes, overview }: InstallResult & Pick<Props, 'overview'>): VNode {
  return (
    <div class="card stack">
      {apps.map(({ name, url }) => {
        const app = overview.apps.find((each) => each.name === name);
        // A URL that the user has chosen stays.
        const isDefault =
          url === null
            ? app?.direct_url !== undefined
            : url.replace(/^https/, 'http') === app?.web_url.replace(/^https/, 'http');
        const address = app !== undefined && isDefault ? appUrl(app) : url;
        return (
          <div class="row">
            <a class="name" href={appLink(name)}>
              {name}
            </a>
            {app && <Badge state={app.state} />}
            {address !== null && /^https?:/.test(address) && (
              <a href={address} target="_blank">
                {address}
              </a>
            )}
          </div>
        );
      })}
      {overview.apps
        .filter((app) => apps.some(({ name }) => name === app.name))
        .map((app) => (
          <FailedRelease key={app.id} app={app} isNamed />
        ))}
      <Paragraphs texts={notes} />
    </div>
  );
}
