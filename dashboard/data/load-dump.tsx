import type { VNode } from 'preact';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import { ERROR_CODES } from '../../src/errors.ts';
import { ApiError, request } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, Select, isChecked, textOf } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { Notes } from '../parts/notice.tsx';
import { confirmationOf } from './data-names.ts';
import { WHILE_COPYING } from './limits.ts';

const NO_TRASH = 'Do not save the present data';
const OTHERS = 'Tables that the dump lacks';
/** By the response's status. The agent's hints name flags of the CLI. */
const HINTS: Readonly<Record<number, string>> = {
  [ERROR_CODES.confirmation_required.status]:
    `Nothing was changed. Under "${OTHERS}", choose whether to drop or keep them`,
  [ERROR_CODES.precondition_failed.status]:
    `Nothing was changed. To restore without a way back, tick "${NO_TRASH}"`,
};

/** Loads a file into a database. */
export function LoadDump({ addon: { id, name, app } }: { readonly addon: AddonResource }): VNode {
  async function run(form: FormData): Promise<readonly string[]> {
    const others = textOf(form, 'others');
    const query = `trash=${wantsTrash(form)}${others === 'keep' ? '&reset=false' : ''}`;
    const path = `/kith/addons/${id}/${others === 'drop' ? 'data' : 'dump'}?${query}` as const;
    const upload = { file: form.get('file') as File, ...WHILE_COPYING };
    if ((await upload.file.slice(0, 5).text()) !== 'PGDMP')
      throw new InputError("This is not a dump in PostgreSQL's custom format", 'Create one with pg_dump -Fc');
    return (await request('PUT', path, upload).catch(explainLoad)).body.warnings ?? [];
  }
  return (
    <DialogButton
      label="Load a dump"
      title={`Load a dump into ${name}`}
      action={{
        name: 'Load',
        run,
        result: (notes) => <Notes outcome="The database has the dump's data." notes={notes} />,
        confirm: confirmationOf(name, app.name),
      }}
    >
      <p>This overwrites the database. Its present data stays in the trash for a week.</p>
      <Field label="Dump" name="file" type="file" />
      <Select
        label={OTHERS}
        name="others"
        options={[
          { value: 'ask', label: 'Drop them if Kith made the dump, or else ask' },
          { value: 'drop', label: 'Drop them' },
          { value: 'keep', label: 'Keep them' },
        ]}
      />
      <NoTrash />
    </DialogButton>
  );
}

export function NoTrash(): VNode {
  return <Checkbox label={NO_TRASH} name="no-trash" />;
}

export function wantsTrash(form: FormData): boolean {
  return !isChecked(form, 'no-trash');
}

export function explainLoad(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  throw new ApiError(error.status, error.message, HINTS[error.status ?? 0] ?? error.hint);
}
