import type { ComponentChildren, VNode } from 'preact';
import { type Consent, consentOf, type EvidencePath } from '../../src/api/hosts/evidence.ts';
import { useResource } from '../lib/resource.ts';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { Checkbox, isChecked } from '../parts/fields.tsx';
import type { Action } from '../parts/form.tsx';
import { Loaded, Warnings } from '../parts/notice.tsx';

type Props<T> = {
  /** Null if the action overrules no host. */
  readonly evidence: EvidencePath | null;
  readonly action: Action<T> | undefined;
  readonly children: ComponentChildren;
};

/** The dialog of every takeover and removal. It offers its action only once it shows what the agent knows. */
export function EvidenceDialog<T>({ evidence, action, children, ...opened }: Props<T> & Opened): VNode {
  const found = useResource(evidence, { everyMs: null });
  return (
    <Dialog {...opened} action={evidence === null || found.data !== null ? action : undefined}>
      {evidence !== null && (
        <Loaded from={found}>{({ warnings }) => <Warnings messages={warnings} />}</Loaded>
      )}
      {children}
      {found.data?.needs_force === true && (
        <Checkbox label="I have seen that the silent hosts are off" name="without_majority" isRequired />
      )}
    </Dialog>
  );
}

export function EvidenceButton<T>({
  label,
  title,
  ...props
}: Props<T> & { readonly label?: string; readonly title: string }): VNode {
  return (
    <Opener label={label ?? props.action?.name ?? title} title={title}>
      {(opened) => <EvidenceDialog {...props} {...opened} />}
    </Opener>
  );
}

export function consentIn(form: FormData): Consent {
  return consentOf(isChecked(form, 'without_majority'));
}
