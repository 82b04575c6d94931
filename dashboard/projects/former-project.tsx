import type { VNode } from 'preact';
import { useResource } from '../lib/resource.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Loaded } from '../parts/notice.tsx';
import { Terminal } from '../parts/terminal.tsx';

type Props = { readonly app: { readonly id: string; readonly name: string } };

/** Data in the trash is of little use without the passwords that it was made with. */
export function FormerProject({ app }: Props): VNode {
  return (
    <DialogButton label="Compose file" title={`Compose file of ${app.name}`}>
      <LastRevision app={app} />
    </DialogButton>
  );
}

function LastRevision({ app }: Props): VNode {
  return (
    <Loaded from={useResource(`/kith/destroyed-apps/${app.id}/project`, { everyMs: null })}>
      {({ files, variables }) => {
        const texts = Object.entries(files).filter(
          ([, { content, encoding }]) => encoding === 'utf8' && content !== '',
        );
        const lines = Object.entries(variables).map(([name, value]) => `${name}=${quoted(value)}`);
        return (
          <>
            <p>
              To use the data again, create the project with these files and variables, and then restore its
              volumes.
            </p>
            <b>Variables</b>
            <Terminal label="Variables">{lines.join('\n') || 'None'}</Terminal>
            {texts.map(([path, { content }]) => (
              <details key={path} class="options">
                <summary>{path.replace(/.*\//, '')}</summary>
                <Terminal label={path}>{content}</Terminal>
              </details>
            ))}
          </>
        );
      }}
    </Loaded>
  );
}

/** Compose's rules read this back unchanged. */
function quoted(value: string): string {
  if (/^[\w@%+=:,./-]*$/.test(value)) return value;
  return `"${value.replaceAll(/["\\$]/g, String.raw`\$&`).replaceAll('\r', String.raw`\r`)}"`;
}
