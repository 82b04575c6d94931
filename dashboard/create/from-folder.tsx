import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { InstallSource } from '../../src/api/endpoints/installs.ts';
import { COMPOSE_FILES } from '../../src/lib/names/compose-files.ts';
import { counted } from '../lib/format.ts';
import { Checkbox, Labelled, optionalOf, textOf } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import type { PageProps } from '../props.ts';
import { HostChoice, InstallForm, Variables } from './install-form.tsx';
import { packFiles, withoutIgnored, type PickedFile } from './pack-files.ts';
import { uploadArchive } from './upload-archive.ts';

export function FromFolder({ overview }: PageProps): VNode {
  const [files, setFiles] = useState<readonly PickedFile[]>([]);
  const [wantsCompose, setWantsCompose] = useState(true);
  const [status, setStatus] = useState('');
  const composeFile = COMPOSE_FILES.find((name) => files.some(({ path }) => path === name));
  const isCompose = composeFile !== undefined && wantsCompose;

  async function pack(): Promise<Blob> {
    try {
      // A Compose project needs files that git ignores, such as `.env`.
      const sent = isCompose ? files : await withoutIgnored(files);
      setStatus(`Packing ${counted(sent.length, 'file')}…`);
      return await packFiles(sent);
    } catch {
      throw new InputError('Cannot read the folder', 'If its files have changed, choose it again');
    }
  }

  async function sourceOf(form: FormData): Promise<InstallSource> {
    try {
      const upload = await uploadArchive(await pack(), (percent) =>
        setStatus(`Uploaded ${percent}%. Keep this page open.`),
      );
      const common = { upload, variables: textOf(form, 'variables') };
      return isCompose
        ? { type: 'compose_folder', ...common, peer: optionalOf(form, 'peer') }
        : { type: 'folder', ...common };
    } finally {
      setStatus('');
    }
  }

  return (
    <InstallForm overview={overview} sourceOf={sourceOf} isProject={isCompose}>
      <Labelled
        label="Folder"
        hint={
          isCompose
            ? 'Uploads everything except `.git`.'
            : 'Source code or a Compose project. For source code, `.gitignore` applies.'
        }
      >
        {(control) => (
          <input
            {...control}
            ref={pickFolders}
            type="file"
            required
            onChange={({ currentTarget }) => setFiles(pickedIn(currentTarget))}
          />
        )}
      </Labelled>
      {composeFile !== undefined && (
        <Checkbox
          label={`Run the services of ${composeFile}`}
          name="compose"
          hint="Otherwise the folder is built as one app."
          isChecked={wantsCompose}
          onChange={setWantsCompose}
        />
      )}
      <Variables isCompose={isCompose} />
      {isCompose && <HostChoice overview={overview} />}
      <p role="status">{status}</p>
    </InstallForm>
  );
}

function pickFolders(input: HTMLInputElement | null): void {
  if (input !== null) input.webkitdirectory = true;
}

function pickedIn({ files }: HTMLInputElement): readonly PickedFile[] {
  return Array.from(files ?? [])
    .map((file) => ({ path: file.webkitRelativePath.replace(/^[^/]*\//, '') || file.name, content: file }))
    .filter(({ path }) => !path.split('/').includes('.git'));
}
