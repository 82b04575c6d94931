import { FEED_ABILITIES } from '../../../src/previous-release.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { MirrorPart } from '../../../src/interfaces/mirrors.ts';
import type { HeldRecord, HeldRecords } from './held-records.ts';
import type { Holder } from './holder.ts';
import { type Mirror, type Moment, now } from './mirror.ts';
import type { RestingFeeds } from './resting-feeds.ts';
import { forUsers, type Wire } from './wire.ts';
import { parseRequest } from './verification/requests.ts';
import { haste, hurry, isHurried } from './haste.ts';
import { restForApps } from './rest-for-apps.ts';

export type Reception = {
  readonly wire: Wire;
  readonly holder: Holder;
  readonly records: HeldRecords;
  readonly resting: RestingFeeds;
  readonly admits: (part: MirrorPart) => boolean;
  readonly onChange: () => void;
};
type Fed = { readonly part: MirrorPart; readonly mirror: Mirror };

/** The holder's end of one connection. It always ends with an error. */
export async function receiveFeed(reception: Reception): Promise<void> {
  const { wire, holder } = reception;
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const fed: Fed[] = [];
  try {
    const { message } = await wire.receive();
    if (message.tag !== 'hello') throw new Error(`Unexpected message "${message.tag}"`);
    const parts = message.parts.map(({ volume, source, copy }) => ({
      volume: volume as VolumeId,
      source,
      copy,
    }));
    if (new Set(parts.map(({ volume }) => volume)).size < parts.length)
      throw new Error('A volume is named twice');
    // Two feeds that attached in different orders could wait for each other.
    for (const part of parts.toSorted((a, b) => a.volume.localeCompare(b.volume)))
      fed.push({
        part,
        mirror: await holder.attach(part, { wire, ended }, () => mustAdmit(reception, parts)),
      });
    fed.sort((a, b) => parts.indexOf(a.part) - parts.indexOf(b.part));
    for (const [at, { mirror }] of fed.entries()) {
      mirror.reserve.isOn = message.keepsReserve === true;
      if (!(await mirror.resumeFrom(message.parts[at]?.token ?? '', wire.signal)))
        await sendIndex(wire, mirror, at);
    }
    const feed = reception.resting.add({
      wire,
      mirrors: fed.map(({ mirror }) => mirror),
      isAdmitted: () => parts.every((part) => reception.admits(part)),
      check: () => Promise.all(fed.map(({ mirror }) => mirror.rest())),
    });
    await wire.send({ tag: 'ok', ...FEED_ABILITIES, canRepeat: true, canInflate: true, feed });
    await receiveRounds(reception, fed);
  } catch (error) {
    wire.refuse(error);
    if (forUsers(error, 'receiving').code === 'disk_full')
      for (const { mirror } of fed) await mirror.giveUpRound();
    throw error;
  } finally {
    await Promise.allSettled(fed.map(({ mirror }) => mirror.abandon()));
    for (const { mirror } of fed) mirror.feeder = null;
    end();
    if (fed.length > 0) reception.onChange();
  }
}

async function sendIndex(wire: Wire, { files }: Mirror, part: number): Promise<void> {
  const { key, token } = await files.call('facts');
  await wire.send({ tag: 'reset', part, key });
  for (
    let page = await files.call('describe', true);
    page !== null;
    page = await files.call('describe', false)
  )
    await wire.send({ tag: 'index', part }, page);
  await wire.send({ tag: 'indexed', part, token, lost: await files.call('takeLost') });
}

async function receiveRounds(reception: Reception, fed: readonly Fed[]): Promise<never> {
  const { wire } = reception;
  const parts = fed.map(({ part }) => part);
  let mark = now();
  let named: readonly string[] = [];
  let hurried: Disposable | undefined;
  using _ = { [Symbol.dispose]: (): void => hurried?.[Symbol.dispose]() };
  for (;;) {
    const { message, pieces } = await wire.receive();
    const mirror = 'part' in message ? fed[message.part]?.mirror : undefined;
    if (message.tag === 'data' && mirror) {
      if (!isHurried(haste)) await restForApps();
      await mirror.receive(pieces);
      continue;
    }
    if (message.tag === 'beat') {
      named = message.feeds ?? named;
      await wire.send({ tag: 'ok' }, reception.resting.hear(named, mark));
      continue;
    }
    if ((message.tag === 'verify' || message.tag === 'rescan') && mirror) {
      mustAdmit(reception, parts);
      const reply = await (message.tag === 'verify'
        ? mirror.verify(parseRequest(Buffer.concat(pieces)))
        : mirror.distrust());
      await wire.send({ tag: 'ok' }, Buffer.from(JSON.stringify(reply)));
      continue;
    }
    if (message.tag === 'mark') {
      mark = now();
      hurried?.[Symbol.dispose]();
      if (message.isUrgent === true) hurried = hurry();
      for (const {
        mirror: { reserve },
      } of fed)
        reserve.isOn = message.keepsReserve ?? reserve.isOn;
    } else if (message.tag === 'store' && mirror) {
      mustAdmit(reception, parts);
      await mirror.store(message.token, message.newNodes);
    } else if (message.tag === 'confirm') {
      await confirm(reception, fed, message.isInstant ? mark : null);
      await Promise.all(fed.map((each) => each.mirror.settle(message.isInstant)));
      if (message.isInstant) hurried?.[Symbol.dispose]();
    } else throw new Error(`Unexpected message "${message.tag}"`);
    await wire.send({ tag: 'ok' });
  }
}

/** Makes the stored batches due: at an instant, or if the mirror has no instant to lose. */
async function confirm(reception: Reception, fed: readonly Fed[], mark: Moment | null): Promise<void> {
  const { records, onChange } = reception;
  const admit = (): void =>
    mustAdmit(
      reception,
      fed.map(({ part }) => part),
    );
  for (const { mirror } of fed)
    if (mark !== null || mirror.record.instant === null) await mirror.mustKeepReserve();
  const changed = fed.filter(
    ({ part, mirror: { record, lastNumber } }) =>
      record.through !== lastNumber || record.instant?.source !== part.source,
  );
  // Damage can undo a journal's last round unnoticed. So that round must be in the record before another volume moves on.
  const isSaved = fed.every((each) => changed.includes(each) || !records.hasNote(each.part.volume));
  const only = changed.length === 1 && isSaved ? changed[0] : undefined;
  admit();
  // The other volumes are the same at both instants, so one journal can commit the round.
  if (mark !== null && only !== undefined && only.mirror.record.instant?.source === only.part.source)
    await only.mirror.advance({ source: only.part.source, at: mark.wall });
  else if (changed.length > 0) {
    for (const { mirror } of changed) await mirror.sync(mark !== null);
    admit();
    await records.update(
      changed.map(({ part: { volume, source }, mirror }): [VolumeId, Partial<HeldRecord>] => {
        const through = mirror.lastNumber;
        if (mark === null) return [volume, mirror.record.instant === null ? { through } : {}];
        return [volume, { through, instant: { source, at: mark.wall } }];
      }),
    );
  }
  // A first copy that advances has room again, although it may take days.
  for (const { mirror } of fed) mirror.lacksRoom &&= mark === null && mirror.record.instant !== null;
  if (mark === null) return;
  for (const { mirror } of fed) mirror.measured = mark;
  onChange();
}

function mustAdmit({ wire, admits }: Reception, parts: readonly MirrorPart[]): void {
  wire.signal.throwIfAborted();
  if (!parts.every((part) => admits(part)))
    throw new PlatformError('unavailable', 'The receiving host does not expect this copy of the volume');
}
