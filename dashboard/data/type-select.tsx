import type { VNode } from 'preact';
import type { AppProps } from '../app/props.ts';
import { Field, Select } from '../parts/fields.tsx';

/** The field `type`. An app without a release has no process types to choose from. */
export function TypeSelect({ app }: AppProps): VNode {
  const types = app.formation.map(({ type }): string => type).filter((type) => type !== 'release');
  const field = {
    label: 'Process type',
    name: 'type',
    value: types.includes('web') ? 'web' : (types[0] ?? 'web'),
  };
  return types.length === 0 ? <Field {...field} /> : <Select {...field} options={types} />;
}
