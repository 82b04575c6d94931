'use client';

import { useActionState } from 'react';
import { save } from './save';

export default function Form() {
  const [answer, action] = useActionState(save, '');
  return (
    <form action={action}>
      <input name="note" defaultValue="milk" />
      <button>Save</button>
      {answer}
    </form>
  );
}
