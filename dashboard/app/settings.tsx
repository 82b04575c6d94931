import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { namesOf } from '../lib/format.ts';
import { plainAddon } from '../lib/plain-words.ts';
import { useResource } from '../lib/resource.ts';
import { appLink } from '../lib/route.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, textOf } from '../parts/fields.tsx';
import type { AppProps } from './props.ts';
import { CopyAppButton } from '../create/copy-button.tsx';

export function Settings({ app }: AppProps): VNode {
  if (!app.may.manage) return <Empty text="Your token cannot rename or destroy this app." />;

  async function rename(form: FormData): Promise<void> {
    const { name } = await api.patch(`/apps/${app.id}`, { name: textOf(form, 'name') });
    location.replace(appLink(name, 'settings'));
  }

  async function destroy(): Promise<void> {
    await api.delete(`/apps/${app.id}`);
    location.replace('#/');
  }

  return (
    <Section title="Settings">
      <div class="card row spread">
        <p>The name is part of the app's address.</p>
        <DialogButton title={`Rename ${app.name}`} action={{ name: 'Rename', run: rename }}>
          <Field
            label="New name"
            name="name"
            value={app.name}
            hint="The app's address and git URL change with it. Domains that you have added stay."
          />
        </DialogButton>
      </div>
      {!app.database_server && (
        <div class="card row spread">
          <p>Try changes on a copy{app.project && ' of the whole project'}.</p>
          <CopyAppButton name={app.project?.name ?? app.name} />
        </div>
      )}
      <div class="card row spread">
        <p>Destroy the app and its data.</p>
        <DialogButton
          title={`Destroy ${app.name}`}
          action={{ name: 'Destroy', run: destroy, confirm: app.name }}
        >
          <Losses app={app} />
        </DialogButton>
      </div>
    </Section>
  );
}

function Losses({ app }: AppProps): VNode {
  const volumes = useResource(`/kith/apps/${app.id}/volumes`).data ?? [];
  const addons = (useResource(`/apps/${app.id}/addons`).data ?? []).filter((each) => each.app.id === app.id);
  const sites = useResource(`/kith/apps/${app.id}/rollout`).data?.ordered_at ?? [];
  const grouped = useResource('/kith/service-names').data ?? [];
  const group = grouped.find((each) => each.app.id === app.id)?.group;
  const others = grouped
    .filter((each) => each.group === group && each.app.id !== app.id)
    .map((each) => each.app);
  return (
    <>
      <p>
        This destroys {app.name} with all its dynos, releases, config vars, volumes and add-ons.
        {!app.database_server && ' You can undo that for a week.'}
      </p>
      {sites.length > 0 && (
        <p>
          It stops at once at these sites, which keep its data: <b>{namesOf(sites)}</b>.
        </p>
      )}
      {volumes.length > 0 && (
        <p>
          Volumes: <b>{namesOf(volumes)}</b>. Their files stay in the trash on their host for a week.
        </p>
      )}
      {addons.length > 0 && (
        <p>
          Add-ons: <b>{addons.map(({ name }) => plainAddon(name)).join(', ')}</b>. Kith's databases keep their
          data for a week.
        </p>
      )}
      {others.length > 0 && <p>The other apps of its group stay: {namesOf(others)}.</p>}
    </>
  );
}
