/* The thread of one `NewFiles`. Its calls to the file system block. */
import { parentPort, workerData } from 'node:worker_threads';
import { messageOf } from '../../../src/errors.ts';
import { NewFiles } from './new-files.ts';
import type { ThreadData, WatchRequest, WatchSetup, WatchState } from './protocol.ts';

/** A name that lasts less than this may be missed. */
const EVENTS_EVERY_MS = 10;

const setup = workerData as ThreadData<WatchSetup>;
const files = new NewFiles(setup, () => {
  if (Atomics.load(setup.stop, 0) !== 0) throw new Error('it was cancelled');
});
const timer = setInterval(() => files.readEvents(), EVENTS_EVERY_MS);

parentPort?.on('message', ({ tag }: WatchRequest) => {
  if (tag !== 'close') return parentPort?.postMessage(serve(tag), []);
  clearInterval(timer);
  files[Symbol.dispose]();
  parentPort?.close();
});

function serve(tag: Exclude<WatchRequest['tag'], 'close'>): WatchState {
  try {
    if (tag !== 'save') files.enter(tag);
    return { saved: tag === 'save' ? files.save() : [], gap: files.gap };
  } catch (error) {
    return { saved: [], gap: messageOf(error) };
  }
}
