import type { VNode } from 'preact';
import type { FileChangeResource, FileDeletionResource } from '../../src/api/files/file-types.ts';
import { childPath, encodeRaw, rawOf, shownOf, splitPath } from '../../src/api/files/raw-path.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, textOf } from '../parts/fields.tsx';
import { Form, InputError } from '../parts/form.tsx';
import { Notice } from '../parts/notice.tsx';
import type { Place } from './links.ts';

/** The folder shows it, because the entry's row is gone. */
export type EntryChange = FileChangeResource &
  Partial<FileDeletionResource> & { readonly text: string; readonly path: string };
type Reporting = { readonly onChange: (change: EntryChange) => void };

export function RenameEntry({ source, path, onChange }: Place & Reporting): VNode {
  const { parent, name } = splitPath(path);
  async function run(form: FormData): Promise<void> {
    const wanted = textOf(form, 'name');
    if (wanted.includes('/') || /^\.{0,2}$/.test(wanted))
      throw new InputError(`"${wanted}" cannot be a name`, 'Type a name without a slash');
    if (rawOf(wanted) === name) return;
    const query = `path=${encodeRaw(path)}&to=${encodeRaw(childPath(parent, rawOf(wanted)))}`;
    const change = await api.post(
      `/kith/file-sources/${source.id}/rename?${query}`,
      undefined,
      WHILE_COPYING,
    );
    onChange({ ...change, path, text: `Renamed ${shownOf(name)} to ${wanted}` });
  }
  return (
    <DialogButton title={`Rename ${shownOf(name)}`} action={{ name: 'Rename', run }}>
      <Field label="New name" name="name" value={shownOf(name)} />
    </DialogButton>
  );
}

export function DeleteEntry({
  source,
  path,
  isFolder,
  onChange,
}: Place & Reporting & { readonly isFolder: boolean }): VNode {
  const name = shownOf(splitPath(path).name);
  async function run(): Promise<void> {
    const change = await api.delete(
      `/kith/file-sources/${source.id}/content?path=${encodeRaw(path)}`,
      undefined,
      WHILE_COPYING,
    );
    onChange({ ...change, path, text: `Moved ${name} to the trash` });
  }
  return (
    <DialogButton title={`Delete ${name}`} action={{ name: 'Delete', run }}>
      <p>
        This moves the {isFolder ? 'folder with all its files' : 'file'} to the trash. You can restore it for
        a week, and it takes up space until then.
      </p>
    </DialogButton>
  );
}

export function LastChange({ change, onChange }: Reporting & { readonly change: EntryChange }): VNode {
  const { text, path, trash, warnings } = change;
  async function run(): Promise<void> {
    const undone = await api.post(
      `/kith/file-sources/${trash ?? ''}/undelete?path=${encodeRaw(path)}`,
      undefined,
      WHILE_COPYING,
    );
    onChange({ ...undone, path, text: `Restored ${shownOf(splitPath(path).name)}` });
  }
  return (
    <div class="last-change" role="status">
      <Notice
        tone={warnings.length > 0 ? 'warning' : 'good'}
        message={text}
        hint={warnings.join('. ') || undefined}
      >
        {trash !== undefined && <Form key={trash} action={{ name: 'Undo', run }} />}
      </Notice>
    </div>
  );
}
