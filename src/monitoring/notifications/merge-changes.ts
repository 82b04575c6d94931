import { digest } from '../../ledger/codec.ts';
import type { ToldRecord } from '../../ledger/notifications/notify-types.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import { TEXT_CHARS_MAX, type Message } from './alarm.ts';
import type { Change } from './changes.ts';

/** `others` are the records of the further subjects that the message tells of. */
export type Merged = Change & { readonly others: readonly ToldRecord[] };

const LIST = new Intl.ListFormat('en-GB');
const HOSTS_NAMED_MAX = 5;

/** Joins one channel's changes of the same group, such as the hosts of one power cut. */
export function mergeChanges(changes: readonly Change[]): readonly Merged[] {
  const groups = Map.groupBy(changes, (each) => each.group ?? each);
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return [];
    const further = rest.flatMap(({ message }) => message ?? []);
    const message = first.message && further.length > 0 ? joined(first.message, further) : first.message;
    return { ...first, message, others: rest.map(({ record }) => record) };
  });
}

function joined(first: Message, rest: readonly Message[]): Message {
  const all = [first, ...rest];
  const union = (key: 'apps' | 'hosts' | 'covers'): string[] =>
    [...new Set(all.flatMap((each) => each[key] ?? []))].sort();
  const hosts = union('hosts');
  const named =
    hosts.length > HOSTS_NAMED_MAX
      ? `${hosts.length} hosts`
      : `Hosts ${LIST.format(hosts.map((name) => `"${name}"`))}`;
  const titles: Readonly<Record<string, string>> = {
    'host.down': `${named} are down`,
    'host.up': `${named} are back`,
  };
  const isAlike = first.event in titles && rest.every(({ text }) => text === first.text);
  const parts = isAlike ? [first.text] : all.flatMap(({ title, text }) => [title, text]);
  return {
    ...first,
    // A receiver must not drop a later attempt that tells of more subjects.
    id: digest(
      all
        .map(({ id }) => id)
        .sort()
        .join(),
    ),
    title: titles[first.event] ?? `${first.title} (and ${rest.length} more)`,
    text: plainLine(parts.filter(Boolean).join('. '), TEXT_CHARS_MAX),
    hosts,
    apps: union('apps'),
    covers: union('covers'),
  };
}
