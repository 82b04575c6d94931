import type { ComponentChildren, VNode } from 'preact';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Loaded, Notice } from '../parts/notice.tsx';
import { newPassphraseOf } from './passphrase.tsx';

type Props = {
  readonly label?: string;
  readonly title: string;
  readonly path: string;
  readonly fileName: string;
  readonly children: ComponentChildren;
};

/** The browser streams the file to its disk from a single-use link. The page never holds it. */
export function Download({ label = 'Download', title, path, fileName, children }: Props): VNode {
  async function run(form: FormData): Promise<string> {
    const name = fileName.replaceAll(/[^\w.-]/g, '-');
    const { id } = await api.post('/kith/downloads', {
      path,
      file_name: name,
      passphrase: newPassphraseOf(form),
    });
    Object.assign(document.createElement('a'), {
      href: `/kith/downloads/${id}/file`,
      download: name,
    }).click();
    return id;
  }
  return (
    <DialogButton
      label={label}
      title={title}
      action={{ name: 'Download', run, result: (id) => <Transfer id={id} /> }}
    >
      {children}
    </DialogButton>
  );
}

export const today = (): string => new Date().toISOString().slice(0, 10);

const STATES = {
  waiting: 'Waiting for your browser to start the download.',
  sending: 'Preparing and sending the file. Keep this tab open until your browser lists the download.',
  sent: "The whole file was sent. See your browser's downloads.",
  failed: 'The download was interrupted. Start it again.',
} as const;

function Transfer({ id }: { readonly id: string }): VNode {
  const download = useResource(`/kith/downloads/${id}`, { everyMs: 1_000 });
  return (
    <Loaded from={download}>
      {({ state, error }) =>
        state === 'failed' ? (
          <Notice tone="error" message={error?.message ?? STATES.failed} hint={error?.hint} />
        ) : (
          <p>{STATES[state]}</p>
        )
      }
    </Loaded>
  );
}
