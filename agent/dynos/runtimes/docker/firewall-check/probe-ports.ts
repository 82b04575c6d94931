import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { readScript } from '../../../../../outside/read-script.ts';
import { formatPlace, type Place } from '../../../../../src/place.ts';
import { within, type Engine } from '../../../../lib/docker/engine.ts';
import { Frames } from '../output/frames.ts';

const PROBE_MS_MAX = 15_000;

const PROBE = readScript(import.meta.dirname, 'probe-ports.pl');

/**
 * Returns the IPv4 places that a dyno cannot connect to.
 * @param networkHolder a container in the dynos' network
 */
export async function blockedPlaces(
  engine: Engine,
  networkHolder: string,
  places: readonly Place[],
): Promise<readonly Place[]> {
  const run = async (): Promise<Buffer> => {
    const Cmd = ['perl', '-e', PROBE, ...places.map(formatPlace)];
    const exec = await engine
      .getContainer(networkHolder)
      .exec({ Cmd, AttachStdout: true, AttachStderr: true });
    return await buffer((await exec.start({})) as Readable);
  };
  let printed = '';
  const frames = new Frames((bytes) => (printed += bytes.toString()));
  frames.push(await within(PROBE_MS_MAX, "a request to test the dynos' network", run()));
  const lines = printed.split('\n');
  if (!lines.includes('done')) throw new Error(`the test of the dynos' network failed: ${printed.trim()}`);
  return places.filter((place) => lines.includes(formatPlace(place)));
}
