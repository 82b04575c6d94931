import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { FileChangeResource } from '../../src/api/files/file-types.ts';
import { childPath, rawOf } from '../../src/api/files/raw-path.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { counted } from '../lib/format.ts';
import { putFile } from '../lib/put-file.ts';
import { session } from '../lib/session.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked } from '../parts/fields.tsx';
import { Changed } from '../parts/notice.tsx';
import { contentPath, type Place } from './links.ts';

type Outcome = FileChangeResource & { readonly text: string };

const RESTART =
  ' If you replaced a database or settings, restart the app now. It may still use the old file.';

export function Upload({ source, path, onChange }: Place & { readonly onChange: () => void }): VNode {
  const [progress, setProgress] = useState('');
  async function run(form: FormData): Promise<Outcome> {
    const files = form.getAll('files') as File[];
    const replaces = isChecked(form, 'replace') ? 'any' : 'none';
    let warnings: readonly string[] = [];
    let done = 0;
    try {
      for (const file of files) {
        const place = { source, path: childPath(path, rawOf(file.name)) };
        ({ warnings } = await writeFile(place, file, replaces, (percent) =>
          setProgress(`${file.name}: ${percent}%`),
        ));
        done += 1;
      }
    } finally {
      setProgress(
        done > 0 && done < files.length
          ? `The last upload stopped after ${done} of ${files.length} files.`
          : '',
      );
      onChange();
    }
    return { warnings, text: `Uploaded ${counted(done, 'file')}.${replaces === 'any' ? RESTART : ''}` };
  }
  return (
    <DialogButton
      title="Upload files"
      action={{ name: 'Upload', run, result: (outcome) => <Changed {...outcome} /> }}
    >
      <Field label="Files" name="files" type="file" multiple />
      <Checkbox
        label="Replace files with the same name"
        name="replace"
        hint="Replaced files stay in the trash for a week."
      />
      {progress !== '' && <p class="muted">{progress}</p>}
    </DialogButton>
  );
}

export async function writeFile(
  place: Place,
  file: Blob,
  replaces: string,
  onProgress: (percent: number) => void = () => {},
): Promise<FileChangeResource> {
  const options = { ...WHILE_COPYING, token: session.get().token, onProgress };
  return JSON.parse(
    await putFile(`${contentPath(place)}&replaces=${replaces}`, file, options),
  ) as FileChangeResource;
}
