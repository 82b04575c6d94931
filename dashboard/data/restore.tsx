import { ALL_ENGINES } from '../../src/lib/databases/engines.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CopyResource } from '../../src/api/data/copy.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { Field, Select, optionalOf, textOf } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { Notes, Notice } from '../parts/notice.tsx';
import { explainLoad, NoTrash, wantsTrash } from './load-dump.tsx';
import { WHILE_COPYING } from './limits.ts';
import { formatMoment } from '../lib/format.ts';
import { RunningRestores } from './running-restores.tsx';
import { plainWords } from '../lib/plain-words.ts';

type Props = { readonly copy: CopyResource };

export function Restore({ copy }: Props): VNode {
  return (
    <Opener label="Restore" title={`Restore backup ${copy.id}`}>
      {(opened) => <Overwrite copy={copy} {...opened} />}
    </Opener>
  );
}

/** A backup of the cluster restores one volume here. `RestoreCluster` restores all of it. */
function Overwrite({ copy, ...opened }: Props & Opened): VNode {
  const { id, type, subject, created_at: at } = copy;
  const [app, setApp] = useState<string>(copy.app?.name ?? '');
  async function run(form: FormData): Promise<string> {
    const into = type === 'cluster' ? { app, name: textOf(form, 'volume') } : null;
    if (into?.name === '') throw new InputError('Choose an app that has a volume');
    const path = optionalOf(form, 'path');
    const { warnings = [] } = await api
      .post(`/kith/copies/${id}/restore`, { into, path, trash: wantsTrash(form) }, WHILE_COPYING)
      .catch(explainLoad);
    return `Restored ${path === undefined ? '' : `${path} in `}${into === null ? subject : `volume ${into.name} of ${app}`}.${warnings.map((text) => ` ${text}.`).join('')}`;
  }
  return (
    <Dialog
      {...opened}
      action={{
        name: 'Restore',
        run,
        result: (text) => <Notes outcome={text} />,
        ...(app !== '' && { confirm: app }),
      }}
    >
      <p>
        This overwrites {type === 'cluster' ? 'one volume' : plainWords(`the ${subject}`)} with data from{' '}
        {at === null ? 'this backup' : formatMoment(at)}.
        {type === 'database'
          ? ' Newer tables are dropped. The present data stays in the trash for a week.'
          : ' Later changes are lost. Replaced files stay in the trash on their host for a week.'}
      </p>
      {copy.error !== null && <Notice tone="warning" message="This backup is partial" hint={copy.error} />}
      {type === 'cluster' && <VolumeChoice app={app} onChange={setApp} />}
      {ALL_ENGINES.some(({ provider }) => provider === app) && (
        <Notice tone="warning" message="This volume holds the databases of all apps that use this server" />
      )}
      {type === 'database' ? (
        <NoTrash />
      ) : (
        <Field label="Only this file or folder" name="path" placeholder="photos/2026" isOptional />
      )}
      <RunningRestores app={app} />
    </Dialog>
  );
}

function VolumeChoice({
  app,
  onChange,
}: {
  readonly app: string;
  readonly onChange: (app: string) => void;
}): VNode {
  const apps = useResource('/kith/overview', { everyMs: null }).data?.apps ?? [];
  const volumes = useResource(app === '' ? null : `/kith/apps/${app}/volumes`, { everyMs: null }).data ?? [];
  const options = [{ value: '', label: 'Choose an app' }, ...apps.map(({ name }) => name)];
  return (
    <>
      <Select label="App" name="app" options={options} onChange={onChange} />
      {volumes.length > 0 && (
        <Select label="Volume" name="volume" options={volumes.map(({ name }) => name)} />
      )}
    </>
  );
}
