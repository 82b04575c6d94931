import type { VNode } from 'preact';
import { DEFAULT_SIZE, DYNO_SIZES } from '../../src/dyno-sizes.ts';
import { Select } from '../parts/fields.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

const SIZES = DYNO_SIZES.map(({ name, memoryMiB }) => ({
  value: name,
  label: `${name}, ${formatMiB(memoryMiB)}`,
}));

export function SizeField({ value = DEFAULT_SIZE.name }: { readonly value?: string }): VNode {
  const options = SIZES.some((size) => size.value === value) ? SIZES : [value, ...SIZES];
  return <Select label="Size" name="size" options={options} value={value} />;
}
