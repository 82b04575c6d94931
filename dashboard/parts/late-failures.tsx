import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { useStore } from '../lib/store.ts';
import { Dialog } from './dialog.tsx';
import { lateFailures } from './form.tsx';
import { Notice } from './notice.tsx';

const clear = (): void => lateFailures.set([]);

/** Without this, a dialog that has disappeared would look like a success. */
export function LateFailures(): VNode | null {
  const failures = useStore(lateFailures);
  // The next user of this page must not see them.
  useEffect(() => clear, []);
  if (failures.length === 0) return null;
  return (
    <Dialog title="A step ended with an error" onClose={clear}>
      {failures.map(({ step, error }) => (
        <Notice tone="error" message={`${step}: ${error.message}`} hint={error.hint} />
      ))}
    </Dialog>
  );
}
