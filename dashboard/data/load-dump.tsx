import type { ComponentChildren, VNode } from 'preact';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { ImageServerResource } from '../../src/api/data/image-server.ts';
import type { AppRef } from '../../src/api/app.ts';
import type { DatabaseEngine } from '../../src/lib/databases/engines.ts';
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

/** What each engine loads. Kith checks `magic` before the upload, which may take long. */
const FORMATS: Partial<Record<DatabaseEngine, { readonly hint: string; readonly magic?: string }>> = {
  postgresql: { hint: "A file in PostgreSQL's custom format, from pg_dump -Fc.", magic: 'PGDMP' },
  mysql: { hint: 'SQL from mysqldump or phpMyAdmin, also as .gz or .zip.' },
};

/** Loads a file into an add-on. */
export function LoadDump({
  addon: { id, name, app },
  engine,
}: {
  readonly addon: AddonResource;
  readonly engine: DatabaseEngine;
}): VNode {
  const { hint, magic = '' } = FORMATS[engine] ?? {};
  async function run(form: FormData): Promise<readonly string[]> {
    const others = textOf(form, 'others');
    const query = `trash=${wantsTrash(form)}${others === 'keep' ? '&reset=false' : ''}`;
    const path = `/kith/addons/${id}/${others === 'drop' ? 'data' : 'dump'}?${query}` as const;
    const upload = { file: form.get('file') as File, ...WHILE_COPYING };
    if ((await upload.file.slice(0, magic.length).text()) !== magic)
      throw new InputError('This file has the wrong format', hint);
    return (await request('PUT', path, upload).catch(explainLoad)).body.warnings ?? [];
  }
  return (
    <LoadDialog name={name} confirm={confirmationOf(name, app.name)} hint={hint} run={run}>
      <Select
        label={OTHERS}
        name="others"
        options={[
          { value: 'ask', label: 'Drop them if Kith made the dump, or else ask' },
          { value: 'drop', label: 'Drop them' },
          { value: 'keep', label: 'Keep them' },
        ]}
      />
    </LoadDialog>
  );
}

/** The same for a server that an app runs from an image. */
export function LoadImageDump({
  app,
  server,
}: {
  readonly app: AppRef;
  readonly server: ImageServerResource;
}): VNode {
  async function run(form: FormData): Promise<readonly string[]> {
    const path =
      `/kith/apps/${app.id}/database-servers/${server.process_type}/dump?trash=${wantsTrash(form)}` as const;
    const upload = { file: form.get('file') as File, ...WHILE_COPYING };
    return (await request('PUT', path, upload).catch(explainLoad)).body.warnings ?? [];
  }
  return <LoadDialog name={app.name} confirm={app.name} hint="Tables that it lacks are dropped." run={run} />;
}

type DialogProps = {
  readonly name: string;
  readonly confirm: string;
  readonly hint: string | undefined;
  readonly run: (form: FormData) => Promise<readonly string[]>;
  readonly children?: ComponentChildren;
};

function LoadDialog({ name, confirm, hint, run, children }: DialogProps): VNode {
  const result = (notes: readonly string[]): VNode => (
    <Notes outcome="The database has the dump's data." notes={notes} />
  );
  return (
    <DialogButton
      label="Load a dump"
      title={`Load a dump into ${name}`}
      action={{ name: 'Load', run, result, confirm }}
    >
      <p>This overwrites the database. Its present data stays in the trash for a week.</p>
      <Field label="Dump" name="file" type="file" hint={hint} />
      {children}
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
