import type { VNode } from 'preact';
import { fieldOf } from '../parts/dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { PlainWarning } from '../people/plain-warning.tsx';

/** Asks twice, because a typo would make the backup useless. */
export function NewPassphrase({ isOptional = false }: { readonly isOptional?: boolean }): VNode {
  return (
    <>
      <PlainWarning />
      <Field
        label="Passphrase"
        name="passphrase"
        type="password"
        autocomplete="new-password"
        isOptional={isOptional}
        hint={`At least 12 characters. Keep it outside the cluster: you need it if all hosts are lost.${isOptional ? ' If you are changing a schedule, leave this empty to keep its passphrase.' : ''}`}
      />
      <Field
        label="Repeat the passphrase"
        name="repeated"
        type="password"
        autocomplete="new-password"
        isOptional={isOptional}
      />
    </>
  );
}

/** Undefined if the form did not ask for one. */
export function newPassphraseOf(form: FormData): string | undefined {
  if (form.get('passphrase') !== form.get('repeated')) throw new InputError('The passphrases differ');
  return form.has('passphrase') ? fieldOf(form, 'passphrase') : undefined;
}
