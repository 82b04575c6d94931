import type { AddressResource } from './address.ts';

export function holderText({ state, holder, at_dyno: isAtDyno }: AddressResource): string {
  if (holder === null) return state === 'answering' ? 'an unknown device' : 'no host';
  if (state === 'answering') return `${holder.name} (agent away)`;
  return isAtDyno === false ? `${holder.name} (no dyno there)` : holder.name;
}
