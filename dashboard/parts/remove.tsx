import type { VNode } from 'preact';
import { DialogButton } from './dialog.tsx';

type Props = { readonly name: string; readonly effect: string; readonly run: () => Promise<unknown> };

export function Remove({ name, effect, run }: Props): VNode {
  return (
    <DialogButton title={`Remove ${name}`} action={{ name: 'Remove', run }}>
      <p>{effect}</p>
    </DialogButton>
  );
}
