import type { AppBehind, StacksResource } from '../../../src/api/hosts/kith-stack.ts';
import type { PackageList } from '../../../src/ledger/cluster/cluster-types.ts';
import { STACKS } from '../../../src/stacks.ts';

export type ShownStack = StacksResource['stacks'][number];

export function titleOf({ name, arch }: ShownStack): string {
  return `${STACKS.find(({ image }) => image === name)?.name ?? name} for ${arch}`;
}

/** Says how the latest search for newer packages went. */
export function describeUpdate(stack: ShownStack): readonly string[] {
  if (stack.update === null) return [];
  const { state, host, detail, held } = stack.update;
  const [title, where] = [titleOf(stack), host === null ? '' : ` on "${host}"`];
  if (state === 'pending') return [`Updating ${title}${where}: ${detail}`];
  if (state === 'failed') return [`Could not update ${title}${where}: ${detail}`];
  return [
    state === 'changed' && stack.changes !== null
      ? `Updated ${title}: ${listOf(stack.changes)}`
      : `Checked ${title}: apt had nothing to install`,
    ...(held !== null && held.count > 0
      ? [`  Not installed, because they are on hold or would remove others: ${listOf(held)}`]
      : []),
  ];
}

function listOf({ count, first }: PackageList): string {
  const more = count > first.length ? ` and ${count - first.length} more` : '';
  return first.join(', ').replaceAll('=', ' ') + more;
}

export function describeAppsBehind({ apps_behind }: StacksResource): readonly string[] {
  return apps_behind.map(describeAppBehind);
}

export function describeAppBehind({ name, state, reason, on_hold: isOnHold }: AppBehind): string {
  const restart = `kith ps:restart -a ${name}`;
  if (isOnHold)
    return `⬢ ${name} is on hold on a former stack, and gets no security fixes. To end that: kith stack:hold --off -a ${name}`;
  if (state === 'held') return `⬢ ${name} stays on the former stack: ${reason}. To try again: ${restart}`;
  if (state === 'updating') return `⬢ ${name} is taking the new stack.`;
  const when = state === 'manual' ? 'its next restart' : "the protection policy's hour";
  return `⬢ ${name} takes the new stack at ${when}. To do it now: ${restart}`;
}
