import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Labelled } from './fields.tsx';

/** A text to take elsewhere, such as a token or a command. */
export function Secret({ label, text }: { readonly label: string; readonly text: string }): VNode {
  const box = useRef<HTMLTextAreaElement>(null);
  const [status, setStatus] = useState('');
  function copy(): void {
    box.current?.select();
    // `navigator.clipboard` does not exist on plain HTTP.
    setStatus(document.execCommand('copy') ? 'Copied' : 'Copy the selected text');
  }
  return (
    <Labelled label={label}>
      {(control) => (
        <>
          <textarea {...control} ref={box} class="secret" value={text} spellcheck={false} readOnly />
          <div class="row">
            <button type="button" aria-label={`Copy ${label}`} onClick={copy}>
              Copy
            </button>
            <span class="muted" aria-live="polite">
              {status}
            </span>
          </div>
        </>
      )}
    </Labelled>
  );
}
