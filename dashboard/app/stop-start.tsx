import type { VNode } from 'preact';
import { scaleAtStart, startApp, stopApp } from '../../src/api/dynos/stop-start.ts';
import { api } from '../lib/api.ts';
import { counted } from '../lib/format.ts';
import { isScaledUp } from '../lib/health.ts';
import { appLink } from '../lib/route.ts';
import { DialogButton } from '../parts/dialog.tsx';
import type { AppProps } from './props.ts';

/** The keys close an open dialog when someone else has taken its step, instead of turning it into the opposite. */
export function StopOrStart({ app }: AppProps): VNode | null {
  if (!app.may.scale) return null;
  if (isScaledUp(app)) {
    const held = app.failed_release;
    return (
      <DialogButton
        key="stop"
        title={`Stop ${app.name}`}
        action={{ name: 'Stop', run: () => stopApp(api, app.id) }}
      >
        <p>
          Nobody can use {app.name} until you start it again. Its volumes, databases and settings stay, and
          its scheduled jobs pause.
        </p>
        {held?.fallback.state === 'kept' && held.outcome.cause !== 'release_command' && (
          <p>
            {held.label} is held back, but {app.name} will start again with that release. To keep{' '}
            {held.fallback.label}, roll back first.
          </p>
        )}
        {app.database_server && <p>Every app with a database on this server stops working too.</p>}
      </DialogButton>
    );
  }
  const scale = scaleAtStart(app.formation);
  if (app.formation.length === 0 || app.project?.completed) return null;
  if (scale.length === 0)
    return (
      <a class="button" href={appLink(app.name, 'dynos')}>
        Choose what to start
      </a>
    );
  return (
    <DialogButton
      key="start"
      title={`Start ${app.name}`}
      action={{ name: 'Start', run: () => startApp(api, app.id) }}
    >
      <p>This starts {scale.map(({ type, quantity }) => counted(quantity, `${type} dyno`)).join(' and ')}.</p>
    </DialogButton>
  );
}
