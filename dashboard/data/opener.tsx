import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

export type Opened = { readonly title: string; readonly onClose: () => void };

type Props = {
  readonly label: string;
  readonly title: string;
  /** Hides only the button, so that an open dialog can still show its result. */
  readonly isHidden?: boolean;
  readonly children: (opened: Opened) => VNode;
};

/** Like `DialogButton`, for a dialog whose action depends on what it reads or on what the user chooses. */
export function Opener({ label, title, isHidden = false, children }: Props): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {!isHidden && (
        <button aria-label={title} aria-haspopup="dialog" onClick={() => setOpen(true)}>
          {label}
        </button>
      )}
      {isOpen && children({ title, onClose: () => setOpen(false) })}
    </>
  );
}
