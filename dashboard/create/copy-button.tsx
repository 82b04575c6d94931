import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked, textOf } from '../parts/fields.tsx';

/** @param name of an app or a project */
export function CopyAppButton({ name }: { readonly name: string }): VNode {
  async function run(form: FormData): Promise<void> {
    const { id } = await api.post('/kith/installs', {
      name: textOf(form, 'name'),
      source: { type: 'copy', from: name, with_data: isChecked(form, 'data') },
    });
    location.assign(`#/installs/${id}`);
  }

  return (
    <DialogButton title={`Copy ${name}`} action={{ name: 'Copy', run }}>
      <p>
        The copy runs the same code with its own databases and volumes, and cannot reach those of {name}. It
        keeps the login, and gets no domains. Its workers and jobs are paused.
      </p>
      <Field
        label="Name of the copy"
        name="name"
        value={`${name}-staging`}
        hint="To finish an interrupted copy, enter its name again."
      />
      <Checkbox label="Copy the data too" name="data" hint={`${name} keeps running meanwhile.`} />
    </DialogButton>
  );
}
