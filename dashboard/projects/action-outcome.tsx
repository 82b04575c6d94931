import type { VNode } from 'preact';
import type { InstallAction, InstallResult } from '../../src/api/install.ts';

type Texts = { readonly noun: string; readonly running: string; readonly done?: (name: string) => string };

/** Without `done`, the number of dynos decides what a success says. */
export const ACTION_TEXTS: Readonly<Record<InstallAction, Texts>> = {
  preview: {
    noun: 'Preview',
    running: 'Comparing',
    done: () => 'This is a preview. Nothing has been changed yet',
  },
  apply: { noun: 'Change', running: 'Changing' },
  start: { noun: 'Start', running: 'Starting' },
  stop: { noun: 'Stop', running: 'Stopping', done: (name) => `${name} is stopped` },
  update: { noun: 'Update', running: 'Updating' },
  go_back: { noun: 'Rollback', running: 'Rolling back' },
  copy: { noun: 'Creation', running: 'Copying to' },
  destroy: { noun: 'Removal', running: 'Destroying', done: (name) => `${name} is destroyed` },
};

export function Changes({ changes }: Required<Pick<InstallResult, 'changes'>>): VNode {
  return (
    <div class="card stack">
      {changes.map(({ app, changes: steps }) => (
        <div key={app}>
          <b>{app}</b>
          {steps.length === 0 ? (
            <p class="muted">No changes</p>
          ) : (
            <ul>
              {steps.map((step) => (
                <li>{step}</li>
              ))}
            </ul>
          )}
        </div>
      ))}
    </div>
  );
}
