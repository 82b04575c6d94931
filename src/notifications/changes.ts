import { digest } from '../ledger/codec.ts';
import { TOLD_CHARS_MAX } from '../ledger/notifications/notify-bodies.ts';
import type { Channel, Told, ToldRecord } from '../ledger/notifications/notify-types.ts';
import { plainLine } from '../text/plain-text.ts';
import type { Message } from './alarm.ts';
import type { Watch, Watched } from './watch.ts';
import type { Notice } from '../problems/alarm-rules.ts';

/** A record that is due, and the message to deliver first. */
type Change = { readonly record: ToldRecord; readonly message: Message | null };

/** The difference between what this peer sees and what a channel was told. */
export function changesFor(
  { id: channel, past, told: recorded }: Channel,
  watch: Watch,
  unrecorded: readonly ToldRecord[],
): readonly Change[] {
  const known = new Map<string, Told>(recorded);
  for (const each of unrecorded) if (each.channel === channel) known.set(each.subject, each.told);
  const subjects = new Set([...watch.keys(), ...known.keys()]);
  for (const subject of past) subjects.delete(subject);
  return [...subjects].flatMap((subject): Change[] => {
    const watched = watch.get(subject);
    const news = newsOf(watched, known.get(subject));
    if (news === null) return [];
    const serial = (known.get(subject)?.serial ?? 0) + 1;
    const told = {
      serial,
      outages: watched?.outages ?? 0,
      isOpen: watched?.alarm.state === 'bad',
      title: null,
      error: null,
      ...(watched?.alarm.occasion !== undefined && { occasion: watched.alarm.occasion }),
    };
    if (news === 'close') return [{ record: { channel, subject, told }, message: null }];
    const title = line(news.title);
    const id = digest(`${channel} ${subject} ${serial}`);
    const message = {
      ...news,
      id,
      title,
      text: line(news.text),
      isProblem: watched?.alarm.state === 'bad' || watched?.alarm.state === 'once',
    };
    return [{ record: { channel, subject, told: { ...told, title } }, message }];
  });
}

/** `close` ends trouble without a message, because the channel never heard of it. */
function newsOf(watched: Watched | undefined, told: Told | undefined): Notice | 'close' | null {
  const isOpen = told?.isOpen === true;
  if (watched === undefined) return null;
  const { alarm, isSteady } = watched;
  if (!isSteady || alarm.state === 'unclear') return null;
  if (alarm.state === 'once') return told === undefined ? alarm.notice : null;
  if (alarm.state === 'bad') return isOpen ? null : alarm.notice;
  if (!isOpen) return null;
  return told.error === null ? (alarm.notice ?? closingNotice(told)) : 'close';
}

function closingNotice({ title }: Told): Notice {
  return {
    event: 'alarm.closed',
    title: `No longer applies: ${title}`,
    text: 'Its subject was removed, replaced or turned off',
  };
}

function line(text: string): string {
  return plainLine(text, TOLD_CHARS_MAX);
}
