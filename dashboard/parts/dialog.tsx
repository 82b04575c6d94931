import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Form, type Action } from './form.tsx';

type Content<T> = {
  readonly title: string;
  /** Absent if the dialog only shows something. */
  readonly action?: Action<T> | undefined;
  readonly children?: ComponentChildren;
};
type ButtonProps<T> = Content<T> & { readonly label: string };

/** A button that opens a dialog. Every change goes through one, so that a stray tap changes nothing. */
export function DialogButton<T>({ label, ...content }: ButtonProps<T>): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" aria-label={content.title} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && <Dialog {...content} onClose={() => setOpen(false)} />}
    </>
  );
}

export const fieldOf = (form: FormData, name: string): string => form.get(name) as string;

export function Dialog<T>({
  title,
  action,
  children,
  onClose,
}: Content<T> & { readonly onClose: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      <Form action={action} onClose={() => dialog.current?.close()}>
        {children}
      </Form>
    </dialog>
  );
}
