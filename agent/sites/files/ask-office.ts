import type { Duplex } from 'node:stream';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { badTransfer, fileService, type FileRequest } from '../../../src/sites/files/file-service.ts';
import { parseFrames } from '../../../src/sites/files/frames.ts';
import { UNIT_BYTES } from '../../../src/lib/limits/pace.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { failWhenStalled } from '../../lib/waiting/stall.ts';
import { unpackFrame } from './frame-zstd.ts';
import { SILENCE_MS } from '../../lib/peer-service/paced-writer.ts';

export type Office = { readonly links: Pick<SiteLinks, 'open'>; readonly site: SiteId };
/** Another host of the cluster can play the office's part: see `stack-changes.ts`. */
export type Sender =
  | Office
  | ((request: FileRequest, signal: AbortSignal) => Promise<{ readonly channel: Duplex }>);

const REASON_CHARS_MAX = 300;

/** Yields the content of each frame of the answer. */
export async function* askOffice(
  office: Sender,
  request: FileRequest,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(badTransfer('it does not answer')), SILENCE_MS);
  const until = AbortSignal.any([signal, late.signal]);
  const opening =
    typeof office === 'function'
      ? office(request, until)
      : office.links.open(office.site, fileService, request, until);
  const { channel } = await opening.finally(() => clearTimeout(timer));
  for await (const { tag, body } of parseFrames(acknowledged(channel))) {
    if (tag === 'failed') throw badTransfer(plainLine(body.toString(), REASON_CHARS_MAX));
    if (tag === 'data') yield unpackFrame(body);
  }
}

async function* acknowledged(channel: Duplex): AsyncGenerator<Buffer> {
  let oddBytes = 0;
  try {
    for await (const piece of failWhenStalled(SILENCE_MS)(channel)) {
      oddBytes += piece.length;
      if (oddBytes >= UNIT_BYTES && channel.writable)
        channel.write(Buffer.alloc(Math.floor(oddBytes / UNIT_BYTES)));
      oddBytes %= UNIT_BYTES;
      yield piece;
    }
  } catch (cause) {
    throw badTransfer('the link was cut', cause);
  } finally {
    channel.destroy();
  }
}
