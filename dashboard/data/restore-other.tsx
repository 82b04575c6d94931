import type { VNode } from 'preact';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { Changed } from '../parts/notice.tsx';
import { createDatabase, provisioned } from './create-database.ts';
import { explainLoad, NoTrash, wantsTrash } from './load-dump.tsx';
import { WHILE_COPYING } from './limits.ts';
import { api, toApiError } from '../lib/api.ts';
import { offeredApps } from '../lib/offered-apps.ts';
import { useResource } from '../lib/resource.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Select, textOf } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import type { CopyResource } from '../../src/api/data/copy.ts';
import type { OtherCopyResource } from '../../src/api/data/other-copy-types.ts';
import { RestoreFiles } from '../files/restore-files.tsx';
import { plainWords } from '../lib/plain-words.ts';

type Props<Copy> = { readonly copy: Copy; readonly apps: readonly AppOverview[] };

export function FromTrash({ copy, apps }: Props<CopyResource>): VNode {
  const names = offeredApps(apps, copy.app)
    .filter(({ may }) => may.restore_data)
    .map(({ name }) => name);
  async function run(form: FormData): Promise<string> {
    const app = textOf(form, 'app');
    if (app === '') throw new InputError('Choose an app', 'If it was destroyed, restore the app instead');
    return (await provisioned(await api.post(`/kith/addon-trash/${copy.id}/actions/restore`, { app }))).name;
  }
  return (
    <DialogButton
      title={`Restore backup ${copy.id}`}
      action={{ name: 'Restore', run, result: (made) => <p>Restored the data as {made}.</p> }}
    >
      <p>This creates {plainWords(`the ${copy.subject}`)} again, with its last data. The app restarts.</p>
      <Select
        label="App"
        name="app"
        value={copy.app?.name ?? ''}
        options={[{ value: '', label: 'Choose an app' }, ...names]}
      />
    </DialogButton>
  );
}

export function WholeVolume({ copy, apps }: Props<OtherCopyResource>): VNode | null {
  const source = useResource(`/kith/file-sources/${copy.source}`, { everyMs: null }).data;
  return (
    source && (
      <RestoreFiles name={`copy ${copy.id}`} label="Restore" source={source} path="" apps={apps} isFolder />
    )
  );
}

/** For single files, a dyno's data, or a dump. */
export function PutBack({ copy, app }: { readonly copy: OtherCopyResource; readonly app: string }): VNode {
  const { id, kind, subject, summary } = copy;
  async function run(form: FormData): Promise<VNode> {
    const { warnings = [] } = await api
      .post(`/kith/copies/${id}/restore`, { trash: wantsTrash(form) }, WHILE_COPYING)
      .catch(explainLoad);
    return (
      <Changed
        warnings={warnings}
        text={`Restored ${kind === 'dump' ? '' : `the files ${copy.dyno === undefined ? 'in' : 'of'} `}${subject}.`}
      />
    );
  }
  return (
    <DialogButton
      title={`Restore copy ${id}`}
      action={{ name: 'Restore', run, result: (shown) => shown, confirm: kind === 'dump' ? app : undefined }}
    >
      <b>{plainWords(summary)}</b>
      <p>
        {kind === 'dump'
          ? `This overwrites ${plainWords(subject)}. Its present data stays in the trash for a week.`
          : copy.volume_in_place !== undefined
            ? `${app} now has the volume "${copy.volume_in_place}" in the place of this data, and Restore does not overwrite it. If the copy has other folders, they get new volumes, and the app restarts.`
            : copy.dyno !== undefined
              ? `This puts the data into a new volume of ${app}, where it stays. The app restarts. What its dynos have written since goes to the trash.`
              : `This puts them back into ${plainWords(subject)}. The app may stop for a moment. What it has there now stays in the trash for a week.`}
      </p>
      {kind === 'dump' && <NoTrash />}
    </DialogButton>
  );
}

export function OpenKept({
  copy,
  service,
}: {
  readonly copy: OtherCopyResource;
  readonly service: string;
}): VNode {
  const addons =
    useResource('/addons', { everyMs: null }).data?.filter((each) => each.addon_service.name === service) ??
    [];
  async function run(form: FormData): Promise<string> {
    const addon = addons.find(({ id }) => id === textOf(form, 'addon'));
    if (addon === undefined) throw new InputError('Choose a database');
    const { id: into, name } = await createDatabase(addon.app.id, addon.plan.name);
    await api
      .post(`/kith/kept-copies/${copy.id}/actions/load`, { addon: addon.id, into }, WHILE_COPYING)
      .catch((error: unknown) => {
        throw new InputError(
          toApiError(error).message,
          `The new database ${name} may be incomplete. Destroy it in the app's Data tab`,
        );
      });
    return `The kept data is now in ${name}. ${addon.name} is unchanged.`;
  }
  return (
    <DialogButton
      title={`Restore a database from ${copy.id}`}
      action={{ name: 'Restore', run, result: (text) => <p>{plainWords(text)}</p> }}
    >
      <p>This loads the kept data into a new database beside the present one. The app restarts.</p>
      <Select
        label="Database"
        name="addon"
        options={addons.map(({ id, name, app }) => ({ value: id, label: `${app.name} / ${name}` }))}
      />
    </DialogButton>
  );
}
