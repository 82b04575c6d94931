import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { mustHold, type Program } from '../home.ts';

const SERVICE = 'urn:schemas-upnp-org:service:ContentDirectory:1';
const DISCOVER = readScript(import.meta.dirname, 'discover.py', { SERVICE });
const RECORD = readScript(import.meta.dirname, 'record.py');
/** MiniDLNA lists the folders under the id 64. */
const BROWSE = `<Envelope><Body><u:Browse xmlns:u="${SERVICE}"><ObjectID>64</ObjectID><BrowseFlag>BrowseDirectChildren</BrowseFlag><Filter>*</Filter></u:Browse></Body></Envelope>`;

export const media: Program = {
  about: 'MiniDLNA is found by multicast, and plays new songs from a NAS',
  programs: ['minidlnad'],
  async use(home, marks) {
    const [, server] = /location: (http:\/\/[^/]+)/i.exec(await home.run('python3', '-c', DISCOVER)) ?? [];
    const songs = await home.curl(
      '-H',
      `SOAPAction: "${SERVICE}#Browse"`,
      '-d',
      BROWSE,
      `${server}/ctl/ContentDir`,
    );
    const mark = marks.at(-1) ?? '';
    // MiniDLNA misses a file that arrives just after its first scan, so each attempt writes the song again.
    if (!songs.includes(mark)) await home.run('python3', '-c', RECORD, join(home.nas, `${mark}.wav`));
    mustHold(songs, ...marks);
    mustHold(await home.curl(`${server}${/\/MediaItems\/[\w.]+/.exec(songs)?.[0]}`), 'WAVE', 'tunetune');
  },
};
