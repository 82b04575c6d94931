import type { VNode } from 'preact';
import type { UpdateInfoResource } from '../../src/api/updates/update.ts';
import type { InstallSource } from '../../src/api/endpoints/installs.ts';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, isChecked } from '../parts/fields.tsx';
import { Warnings } from '../parts/notice.tsx';
import { versionNews } from '../../src/api/updates/version-news.ts';

type Props = { readonly info: UpdateInfoResource };

/** Every page names the same app of a project, because a peer runs one install per name. */
export function mainApp({ name, apps }: UpdateInfoResource): string {
  return (apps.find((app) => app.name === name) ?? apps.at(-1))?.name ?? name;
}

export async function startInstall(info: UpdateInfoResource, source: InstallSource): Promise<void> {
  const { id } = await api.post('/kith/installs', { name: mainApp(info), source });
  location.hash = `#/installs/${id}`;
}

export function Update({ info }: Props): VNode {
  const run = (form: FormData): Promise<void> =>
    startInstall(info, { type: 'update', backup: isChecked(form, 'backup') });
  return (
    <DialogButton title={`Update ${info.name}`} action={{ name: 'Update', run }}>
      <p>
        Kith looks for newer images{info.entry && ' and catalogue settings'}. If there are any, it installs
        them and checks that {info.name} stays up.
      </p>
      {info.images
        .filter(({ status }) => status === 'available' || status === 'held')
        .map((image) => (
          <p key={image.app.id}>
            <b>{image.app.name}</b> {versionNews(image)}
          </p>
        ))}
      <Checkbox
        label="Back up first"
        name="backup"
        isChecked
        hint={`${info.name} stops while its data is saved. Without a backup, you cannot roll back the data.`}
      />
      <Warnings messages={info.cautions} />
    </DialogButton>
  );
}

export function BackUp({ info }: Props): VNode {
  const run = (): Promise<unknown> => api.post(`/kith/apps/${mainApp(info)}/restore-points`, {});
  return (
    <DialogButton title={`Back up ${info.name}`} action={{ name: 'Back up', run }}>
      <p>{info.name} stops while its volumes and databases are saved, and then starts again.</p>
      <Warnings messages={info.cautions} />
    </DialogButton>
  );
}
