import type { VNode } from 'preact';
import type { AppProps } from '../app/props.ts';
import { optionalOf, Select } from '../parts/fields.tsx';

export type VolumeChoice = { readonly type?: string; readonly skip_entrypoint?: true };

export function volumeChoiceOf(form: FormData): VolumeChoice {
  const type = optionalOf(form, 'type');
  return type === undefined ? {} : { type, skip_entrypoint: true };
}

/**
 * Chooses the process type of a one-off dyno, which decides its volumes.
 * @param usualType the type that the API gives a dyno by default
 */
export function VolumesField({ app, usualType }: AppProps & { readonly usualType: string }): VNode | null {
  if (app.mounts === undefined) return null;
  const options = app.mounts.map(({ type, paths }) => ({
    value: type,
    label: `${paths.join(', ')} (as in ${type})`,
  }));
  const hasUsual = options.some(({ value }) => value === usualType);
  return (
    <Select
      label="Volumes"
      name="type"
      value={hasUsual ? usualType : (options[0]?.value ?? '')}
      options={hasUsual ? options : [...options, { value: '', label: 'Default' }]}
      hint="Files outside these volumes are deleted when the command ends. With the volumes of a type, an image's entrypoint does not run."
    />
  );
}
