'use server';

export async function save(_before: string, form: FormData) {
  return `Saved ${form.get('note')}`;
}
