import type { VNode } from 'preact';
import type { ImageUpdateResource } from '../../src/api/updates/update.ts';
import { api } from '../lib/api.ts';
import { mayAdminister } from '../lib/rights.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, isChecked } from '../parts/fields.tsx';

export function AutomaticUpdates({ image }: { readonly image: ImageUpdateResource }): VNode {
  const { app, auto_update, back_up_first, save_point } = image;
  const run = (form: FormData): Promise<unknown> =>
    api.patch(`/kith/apps/${app.id}/image`, {
      auto_update: isChecked(form, 'automatic'),
      save_point: isChecked(form, 'point'),
      back_up_first: isChecked(form, 'backup'),
    });
  return (
    <DialogButton
      label="Change"
      title={`Change automatic updates of ${app.name}`}
      action={{ name: 'Save', run }}
    >
      <Checkbox
        label="Update automatically"
        name="automatic"
        isChecked={auto_update}
        hint={`Kith checks \`${image.image}\` each hour, and undoes an update that never comes up.`}
      />
      <Checkbox
        label="Save a restore point"
        name="point"
        isChecked={!auto_update || save_point}
        hint="Stops the app briefly, unless its volumes are too large. An update that answers with errors can then go back with its data."
      />
      {mayAdminister() || back_up_first ? (
        <Checkbox
          label="Always back up first"
          name="backup"
          isChecked={back_up_first}
          hint={`Runs the backup schedules of ${app.name} before each new image, even a manual one. A failed backup stops the update.`}
        />
      ) : (
        <p class="muted">Only an admin can add a backup before every new image.</p>
      )}
    </DialogButton>
  );
}
