import type { VNode } from 'preact';
import type { TrashedAppResource } from '../../src/api/data/app-trash.ts';
import { api } from '../lib/api.ts';
import { namesOf } from '../lib/format.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, textOf } from '../parts/fields.tsx';

type Props = { readonly entry: TrashedAppResource; readonly label?: 'Restore' | 'Undo' };

/** The entry leaves its list at once, so the outcome gets a page. */
export function RestoreApp({ entry, label = 'Restore' }: Props): VNode | null {
  const { id, name, apps, is_name_taken: isTaken } = entry;
  if (!entry.may_restore) return null;

  async function run(form: FormData): Promise<void> {
    await api.post(`/kith/trash/apps/${id}/restore`, { name: isTaken ? textOf(form, 'name') : null });
    location.assign(`#/restored/${id}`);
  }

  return (
    <DialogButton
      label={label}
      title={label === 'Undo' ? `Undo destroying ${name}` : `Restore ${name}`}
      action={{ name: 'Restore', run }}
    >
      <p>This brings back {namesOf(apps)} with all code, config vars, settings, volumes and databases.</p>
      {isTaken && (
        <Field label="New name" name="name" value={`${name}-old`} hint="Another app has taken its name." />
      )}
    </DialogButton>
  );
}
