import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import type { FileChangeResource } from '../../src/api/files/file-types.ts';
import { encodeRaw } from '../../src/api/files/raw-path.ts';
import { openText, saveText } from '../../src/lib/text/editable-text.ts';
import { api } from '../lib/api.ts';
import { Dialog, type Opened } from '../parts/dialog.tsx';
import { InputError } from '../parts/form.tsx';
import { Changed, Loaded } from '../parts/notice.tsx';
import type { Place } from './links.ts';
import { writeFile } from './upload.tsx';
import { useOnce } from './use-once.ts';

type Props = Place & Opened & { readonly isReadOnly: boolean; readonly onChange: () => void };

export function Editor({ source, path, title, onClose, isReadOnly, onChange }: Props): VNode {
  const field = useRef<HTMLTextAreaElement>(null);
  const file = useOnce(path, async (options) => {
    const { base64, sha256 } = await api.get(
      `/kith/file-sources/${source.id}/text?path=${encodeRaw(path)}`,
      options,
    );
    const opened = openText(Uint8Array.from(atob(base64), (char) => char.charCodeAt(0)));
    if (opened === null) throw new InputError('This is not a text file', 'Download it instead');
    return { ...opened, sha256 };
  });
  const { data } = file;
  const action =
    data === null || isReadOnly
      ? undefined
      : {
          name: 'Save',
          async run(): Promise<FileChangeResource> {
            const bytes = saveText(data, field.current?.value ?? data.text);
            if (bytes === null)
              throw new InputError(
                `The text has characters that the file's encoding, ${data.encoding}, lacks`,
              );
            const change = await writeFile({ source, path }, new Blob([bytes]), data.sha256);
            onChange();
            return change;
          },
          result: (change: FileChangeResource): VNode => (
            <Changed
              {...change}
              text="Saved. The previous version is in the trash. Many apps read their settings only when they restart."
            />
          ),
        };
  return (
    <Dialog title={title} onClose={onClose} action={action}>
      <Loaded from={file}>
        {({ text, encoding, endings }) => (
          <>
            <textarea
              ref={field}
              class="editor"
              aria-label="Content"
              defaultValue={text}
              readOnly={isReadOnly}
              autocapitalize="off"
              autocomplete="off"
              spellcheck={false}
              // Escape would close the dialog, and lose the changes.
              onKeyDown={(event) =>
                event.key === 'Escape' && event.currentTarget.value !== text && event.preventDefault()
              }
            />
            <small class="muted">
              {encoding}
              {endings[0] === '\r\n' && ', Windows line endings'}
            </small>
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
